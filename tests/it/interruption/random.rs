//! Random kill points, which a seed makes reproducible.

use std::collections::hash_map::RandomState;
use std::env;
use std::hash::{BuildHasher, Hasher};
use std::time::Duration;

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

/// The longest delay between a request and the kill that it triggers. It is comparable to the
/// duration of a slowed response.
const MAX_DELAY_MICROS: u64 = 25_000;

/// When to kill.
#[derive(Clone, Copy, Debug)]
pub(super) enum KillPoint {
    /// This long after the start of the run.
    After(Duration),
    /// `delay` after the registry has received `count` requests. This also hits short phases of a
    /// run, which a uniformly random time would rarely hit.
    Request { count: usize, delay: Duration },
}

/// How many kills all campaigns make together.
pub(super) fn kills() -> usize {
    number("PROVENDER_KILLS").map_or(25, |kills| usize::try_from(kills).expect("a small number"))
}

/// The seed from `PROVENDER_SEED`, or else a random seed.
pub(super) fn campaign_seed() -> u64 {
    number("PROVENDER_SEED").unwrap_or_else(|| RandomState::new().build_hasher().finish())
}

fn number(variable: &str) -> Option<u64> {
    let text = env::var(variable).ok()?;
    let number = text.parse();
    Some(number.unwrap_or_else(|_| panic!("{variable} is no number: {text}")))
}

/// The random number generator for one round.
pub(super) fn rng(seed: u64, round: usize) -> StdRng {
    StdRng::seed_from_u64(seed.wrapping_add(round as u64))
}

/// Draws a kill point, given the duration and the number of requests of an uninterrupted run.
pub(super) fn draw(rng: &mut StdRng, time: Duration, requests: usize) -> KillPoint {
    if requests == 0 || rng.random_bool(0.4) {
        return KillPoint::After(time.mul_f64(rng.random_range(0.0..1.05)));
    }

    let count = rng.random_range(1..=requests);
    let delay = Duration::from_micros(rng.random_range(0..MAX_DELAY_MICROS));
    KillPoint::Request { count, delay }
}
