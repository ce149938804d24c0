//! A campaign kills one command repeatedly, in rounds that each start in an empty directory.
//!
//! A round kills up to three runs in a row, so that later runs meet the leftovers of earlier runs.
//! The files are checked after each kill. Then one run must finish the job, and another must find
//! nothing to do.

use std::time::Duration;

use rand::RngExt;

use super::fixture::InterruptionFixture;
use super::invariants::{Verdict, ensure, temporary_files};
use super::random::{self, KillPoint, campaign_seed};

/// The maximum number of kills in one round.
const MAX_KILLS_PER_ROUND: usize = 3;

/// How many campaigns share the kills.
pub(super) const CAMPAIGNS: usize = 7;

/// A command, and the invariants that it must keep.
pub(super) struct Campaign<'c> {
    pub(super) arguments: Vec<String>,
    /// Writes the files that the command needs into an empty directory.
    pub(super) prepare: &'c dyn Fn(&InterruptionFixture),
    /// Checks that all files with a final name are complete and correct.
    pub(super) check: fn(&InterruptionFixture) -> Verdict,
    /// The archives that need not be fetched any more, as paths on the registry.
    pub(super) complete: fn(&InterruptionFixture) -> Result<Vec<String>, String>,
    /// How many archives an uninterrupted first run fetches.
    pub(super) archives: usize,
    /// Describes the final state, for comparison with an uninterrupted run.
    pub(super) result: fn(&InterruptionFixture) -> Vec<String>,
}

/// Measurements of an uninterrupted run.
struct Baseline {
    time: Duration,
    requests: usize,
    result: Vec<String>,
}

impl Campaign<'_> {
    pub(super) fn run(&self) {
        self.run_in(InterruptionFixture::new());
    }

    /// Runs all rounds.
    #[expect(
        clippy::print_stdout,
        reason = "the full form is run to see how many kills were survived"
    )]
    pub(super) fn run_in(&self, mut fixture: InterruptionFixture) {
        let seed = campaign_seed();
        let baseline = self.baseline(&mut fixture);
        let kills = random::kills().div_ceil(CAMPAIGNS);

        let mut killed = 0;
        let mut round = 0;
        while killed < kills {
            fixture.reset();
            (self.prepare)(&fixture);

            let mut instants = Vec::new();
            if let Err(fault) = self.round(&fixture, seed, round, &baseline, &mut instants) {
                panic!(
                    "{fault}\nafter kills at {instants:?}, in round {round}; again by PROVENDER_SEED={seed} PROVENDER_KILLS={}",
                    random::kills()
                );
            }

            killed += instants.len();
            round += 1;
        }

        println!("{killed} kills in {round} rounds, seed {seed}");
    }

    fn baseline(&self, fixture: &mut InterruptionFixture) -> Baseline {
        // The first run of a program is slower than later ones.
        for _ in 0..2 {
            fixture.reset();
            (self.prepare)(fixture);
            fixture.run(&self.arguments).0.expect_code(0);
        }

        fixture.reset();
        (self.prepare)(fixture);
        let (outcome, time) = fixture.run(&self.arguments);
        outcome.expect_code(0);
        assert_eq!(fixture.fetched().len(), self.archives);
        (self.check)(fixture).expect("an undisturbed run is right");

        Baseline {
            time,
            requests: fixture.registry.requests().len(),
            result: (self.result)(fixture),
        }
    }

    fn round(
        &self,
        fixture: &InterruptionFixture,
        seed: u64,
        round: usize,
        baseline: &Baseline,
        instants: &mut Vec<KillPoint>,
    ) -> Verdict {
        let mut rng = random::rng(seed, round);
        for _ in 0..rng.random_range(1..=MAX_KILLS_PER_ROUND) {
            let complete = (self.complete)(fixture)?;
            let instant = random::draw(&mut rng, baseline.time, baseline.requests);
            instants.push(instant);
            fixture.kill_at(&self.arguments, instant);

            ensure_not_refetched(fixture, &complete)?;
            (self.check)(fixture)?;
        }

        let complete = (self.complete)(fixture)?;
        self.finish(fixture, &complete, baseline)
    }

    /// The next run completes, and the one after it has nothing to fetch.
    fn finish(
        &self,
        fixture: &InterruptionFixture,
        complete: &[String],
        baseline: &Baseline,
    ) -> Verdict {
        let (outcome, _) = fixture.run(&self.arguments);
        ensure(outcome.code == 0, &format!("the next run failed\n{outcome}"))?;
        ensure_not_refetched(fixture, complete)?;
        (self.check)(fixture)?;

        let left = temporary_files(&fixture.cx.path(""));
        ensure(left.is_empty(), &format!("the next run leaves {left:#?}"))?;
        let result = (self.result)(fixture);
        ensure(
            result == baseline.result,
            &format!("the next run leaves {result:#?}\ninstead of {:#?}", baseline.result),
        )?;

        let (outcome, _) = fixture.run(&self.arguments);
        ensure(outcome.code == 0, &format!("the last run failed\n{outcome}"))?;
        let fetched = fixture.fetched();
        ensure(fetched.is_empty(), &format!("the last run fetched {fetched:?}"))
    }
}

fn ensure_not_refetched(fixture: &InterruptionFixture, complete: &[String]) -> Verdict {
    let fetched = fixture.fetched();
    match fetched.iter().find(|path| complete.contains(path)) {
        Some(path) => Err(format!("`{path}` was complete and is fetched again")),
        None => Ok(()),
    }
}
