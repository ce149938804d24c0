//! A simple fuzzer that runs a target on random mutations of its seeds, and reports panics.

use std::collections::BTreeSet;
use std::collections::hash_map::RandomState;
use std::env;
use std::hash::{BuildHasher, Hasher};
use std::panic::catch_unwind;
use std::time::{Duration, Instant};

use provender_test_support::fuzz_targets::Target;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

/// Byte sequences with a special meaning in one of the formats.
const DICTIONARY: [&[u8]; 28] = [
    b"\"",
    b"{",
    b"}",
    b"[",
    b"]",
    b"\\",
    b"\n",
    b"\r",
    b"\0",
    b"${",
    b"}}",
    b"<<A\n",
    b"/*",
    b"//",
    b"#",
    b"\\u{0}",
    b"\\ud800",
    b"\xef\xbb\xbf",
    b"\xff",
    b"\xe2\x80\xae",
    b"99999999999999999999",
    b"-1",
    b"h1:",
    b"PK\x03\x04",
    b"PK\x01\x02",
    b"\r\n",
    b"~> ",
    b"..",
];

fn number_from_env(variable: &str) -> Option<u64> {
    let text = env::var(variable).ok()?;
    Some(text.parse().expect("a number"))
}

/// When fuzzing stops: at the deadline if there is one, otherwise after a number of mutations.
struct FuzzLimit {
    mutations: u64,
    until: Option<Instant>,
}

impl FuzzLimit {
    fn from_env() -> Self {
        let seconds = number_from_env("PROVENDER_FUZZ_SECONDS").map(Duration::from_secs);
        Self {
            mutations: number_from_env("PROVENDER_MUTATIONS").unwrap_or(400),
            until: seconds.map(|seconds| Instant::now() + seconds),
        }
    }

    fn should_continue(&self, done: u64) -> bool {
        match self.until {
            Some(until) => Instant::now() < until,
            None => done < self.mutations,
        }
    }
}

/// Runs the target on every seed, and then on mutations of them. Reports a panic with its input.
pub(super) fn fuzz(target: &Target) {
    let seeds = (target.seeds)();
    let limit = FuzzLimit::from_env();
    let rng_seed = number_from_env("PROVENDER_SEED").unwrap_or_else(|| match limit.until {
        Some(_) => RandomState::new().build_hasher().finish(),
        // The same commit always passes, or always fails.
        None => 0,
    });
    let mut rng = StdRng::seed_from_u64(rng_seed);

    // The vectors repeat many texts.
    for seed in seeds.iter().collect::<BTreeSet<_>>() {
        assert_no_panic(target, seed, rng_seed);
    }

    let mut done = 0;
    while limit.should_continue(done) {
        let seed = seeds.choose(&mut rng).expect("there are seeds");
        let mut input = seed.clone();
        for _ in 0..rng.random_range(1..6) {
            mutate(&mut input, &seeds, &mut rng);
        }

        assert_no_panic(target, &input, rng_seed);
        done += 1;
    }

    assert!(done > 0, "nothing was tried");
}

fn assert_no_panic(target: &Target, input: &[u8], rng_seed: u64) {
    let result = catch_unwind(|| (target.run)(input));
    assert!(
        result.is_ok(),
        "panic of `{}` by \"{}\"; again by PROVENDER_SEED={rng_seed}",
        target.name,
        input.escape_ascii()
    );
}

fn mutate(input: &mut Vec<u8>, seeds: &[Vec<u8>], rng: &mut StdRng) {
    let at = rng.random_range(0..=input.len());
    let end = rng.random_range(at..=input.len().min(at + 64));

    match rng.random_range(0..7) {
        0 => input.truncate(at),
        1 => drop(input.drain(at..end)),
        2 => {
            let copied = input[at..end].to_vec();
            input.splice(at..at, copied);
        }
        3 => {
            let piece = DICTIONARY.choose(rng).expect("there are pieces");
            input.splice(at..end, piece.iter().copied());
        }
        4 => {
            let other = seeds.choose(rng).expect("there are seeds");
            let from = rng.random_range(0..=other.len());
            let to = rng.random_range(from..=other.len().min(from + 256));
            input.splice(at..end, other[from..to].iter().copied());
        }
        5 if at < input.len() => input[at] = rng.random(),
        _ if at < input.len() => input[at] ^= 1 << rng.random_range(0..8),
        _ => input.push(rng.random()),
    }
}
