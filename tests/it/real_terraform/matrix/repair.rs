//! Follows the hints of a failed command, as a user would.

use provender_test_support::Outcome;

use super::checkout::MatrixCheckout;

#[derive(Debug, PartialEq, Eq)]
enum Remedy {
    /// A command line of `provender`.
    Command(String),
    /// An `rm` command, after which `init` writes over the download.
    Remove(String),
    /// The tool's own advice after a source has changed.
    Init,
}

/// Applies, and follows hints until that succeeds. Returns the successful outcome.
///
/// Fails if a repeated command succeeds, if a hint's command fails, or if no untried hint is left.
/// Only a hint that starts with "if" may leave the same error.
pub(super) fn apply_with_repairs(checkout: &mut MatrixCheckout) -> Result<Outcome, String> {
    let mut outcome = apply_once(checkout)?;
    if outcome.code != 0 && apply_once(checkout)?.code == 0 {
        return Err("the failed command succeeds when it is repeated".to_owned());
    }

    let mut tried = Vec::new();
    while outcome.code != 0 {
        let (hint, remedy) = outcome
            .stderr
            .lines()
            .filter_map(|line| Some((line, parse_remedy(line)?)))
            .find(|(_, remedy)| !tried.contains(remedy))
            .ok_or_else(|| format!("no hint repairs the failure; tried {tried:?}"))?;

        let next = follow(checkout, &remedy)?;
        if next.code != 0 && errors(&next) == errors(&outcome) && !hint.starts_with("hint: if ") {
            return Err(format!("the error stays after {remedy:?}"));
        }

        tried.push(remedy);
        outcome = next;
    }

    Ok(outcome)
}

/// Applies once. Fails if that changes the module lock, or reports a failure after applying.
pub(super) fn apply_once(checkout: &mut MatrixCheckout) -> Result<Outcome, String> {
    let lock = checkout.module_lock();
    let outcome = checkout.apply();

    if checkout.module_lock() != lock {
        return Err("the run has changed the module lock".to_owned());
    }
    if outcome.code != 0 && outcome.stdout.contains("Apply complete!") {
        return Err("the command fails only after it has applied".to_owned());
    }
    Ok(outcome)
}

/// Uses `remedy`, and applies again.
fn follow(checkout: &mut MatrixCheckout, remedy: &Remedy) -> Result<Outcome, String> {
    let outcome = match remedy {
        Remedy::Remove(line) => {
            checkout.run(line).expect_code(0);

            // That may show the next error, which the apply repeats.
            checkout.init();
            return apply_once(checkout);
        }
        Remedy::Command(line) => checkout.run(line),
        Remedy::Init => checkout.init(),
    };

    if outcome.code != 0 {
        return Err(format!("the hint fails: {remedy:?}"));
    }
    apply_once(checkout)
}

fn parse_remedy(line: &str) -> Option<Remedy> {
    if line.starts_with("Error: Module source has changed") {
        return Some(Remedy::Init);
    }

    let pieces: Vec<_> = line.strip_prefix("hint: ")?.split('`').collect();
    (1..pieces.len()).step_by(2).find_map(|literal| match pieces[literal..] {
        [command, ..] if command.starts_with("rm -f ") => Some(Remedy::Remove(command.to_owned())),
        [command, " in ", dir, ..] if command.starts_with("provender ") => {
            Some(Remedy::Command(format!("{command} -C {dir}")))
        }
        [command, ..] if command.starts_with("provender ") => {
            Some(Remedy::Command(command.to_owned()))
        }
        _ => None,
    })
}

fn errors(outcome: &Outcome) -> Vec<&str> {
    outcome.stderr.lines().filter(|line| line.starts_with("error: ")).collect()
}
