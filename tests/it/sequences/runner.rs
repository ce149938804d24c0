//! Turns seeds into sequences, runs them, and shrinks those that fail.

use std::env;
use std::fmt::Debug;
use std::ops::Range;

use proptest::collection;
use proptest::strategy::Strategy;
use proptest::test_runner::{
    Config, RngSeed, TestCaseError, TestError, TestRunner, basic_result_cache,
};
use provender_test_support::terraform::{self, RealTool, TOOLS};

use super::origins::GitRepository;

const MAX_SHRINK_ATTEMPTS: u32 = 1000;

pub(super) struct Settings {
    seeds: Range<usize>,
    pub(super) steps: usize,
    /// `None` if the tools take turns.
    tool: Option<String>,
    shrinks: bool,
}

impl Settings {
    pub(super) fn from_environment() -> Self {
        let first_seed = number("PROVENDER_SEQUENCE_SEED", 0);
        let tool = env::var("PROVENDER_SEQUENCE_TOOL").ok();
        assert!(tool.as_deref().is_none_or(|name| TOOLS.contains(&name)), "unknown tool {tool:?}");

        Self {
            seeds: first_seed..first_seed + number("PROVENDER_SEQUENCES", 6),
            steps: number("PROVENDER_SEQUENCE_STEPS", 12),
            tool,
            shrinks: number("PROVENDER_SEQUENCE_SHRINK", 1) != 0,
        }
    }

    /// The tool for a seed, if it is installed. Several versions of one tool take turns.
    fn tool(&self, seed: usize) -> Option<RealTool> {
        let name = self.tool.as_deref().unwrap_or(TOOLS[seed % TOOLS.len()]);
        let mut versions = terraform::all();
        versions.retain(|tool| tool.name == name);

        let index = (seed / TOOLS.len()).checked_rem(versions.len())?;
        Some(versions.swap_remove(index))
    }
}

fn number(variable: &str, default: usize) -> usize {
    let Ok(text) = env::var(variable) else { return default };
    text.parse().unwrap_or_else(|error| panic!("{variable} is not a number: {error}"))
}

/// Draws a sequence from `steps` for each seed, checks it and prints its result. Returns the seeds
/// that failed.
pub(super) fn run_sequences<S: Debug>(
    settings: &Settings,
    steps: &impl Strategy<Value = Vec<S>>,
    check: impl Fn(&RealTool, &GitRepository, &[S]) -> Result<(), TestCaseError>,
) -> Vec<usize> {
    let repository = GitRepository::create();

    let mut failed_seeds = Vec::new();
    for seed in settings.seeds.clone() {
        let Some(tool) = settings.tool(seed) else { continue };
        let mut runner = TestRunner::new(Config {
            rng_seed: RngSeed::Fixed(seed as u64),
            max_shrink_iters: if settings.shrinks { MAX_SHRINK_ATTEMPTS } else { 0 },
            result_cache: basic_result_cache,
            failure_persistence: None,
            ..Config::default()
        });

        let sequence = with_removable_steps(steps, settings.steps).new_tree(&mut runner).unwrap();
        let result = runner.run_one(sequence, |steps| check(&tool, &repository, &steps));

        let program = tool.program.display();
        if let Err(TestError::Fail(reason, _) | TestError::Abort(reason)) = result {
            println!("seed {seed} with {program} failed: {reason}");
            failed_seeds.push(seed);
        } else {
            println!("seed {seed} with {program} passed");
        }
    }

    failed_seeds
}

/// Lets sequences of `len` steps shrink to shorter ones.
fn with_removable_steps<S: Debug>(
    steps: impl Strategy<Value = Vec<S>>,
    len: usize,
) -> impl Strategy<Value = Vec<S>> {
    // A vector does not shrink below its minimum length, but `true` shrinks to `false`.
    let kept = collection::vec(proptest::bool::weighted(1.0), len);

    (kept, steps).prop_map(|(kept, steps)| {
        kept.into_iter().zip(steps).filter_map(|(is_kept, step)| is_kept.then_some(step)).collect()
    })
}

/// Fails with the steps up to the first one that breaks a law. `take` returns whether the commands
/// of a step have succeeded, or else the violation.
pub(super) fn take_steps<S: Copy + Debug>(
    steps: &[S],
    mut take: impl FnMut(S) -> Result<bool, String>,
) -> Result<(), TestCaseError> {
    let mut history = Vec::new();
    for &step in steps {
        match take(step) {
            Ok(true) => history.push(format!("\n  {step:?}")),
            Ok(false) => history.push(format!("\n  {step:?}, which fails")),
            Err(violation) => {
                let history = history.concat();
                return Err(TestCaseError::fail(format!("{history}\n  {step:?}\n{violation}")));
            }
        }
    }

    Ok(())
}
