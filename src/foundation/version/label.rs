//! The order in which publishers release their prereleases.
//!
//! The tools compare `rc9` and `rc10` as text, and so does every constraint here. But that order
//! would make an upgrade go back to `rc9`.

use std::cmp::Ordering;

/// Compares two prerelease labels, with each run of digits as a number. An empty label is a release,
/// which is highest. Only equal texts are equal.
pub(super) fn compare(one: &str, other: &str) -> Ordering {
    one.is_empty().cmp(&other.is_empty()).then_with(|| sort_keys(one).cmp(sort_keys(other)))
}

/// The parts between the dots. Numbers are lower than words.
fn sort_keys(label: &str) -> impl Iterator<Item = impl Ord + '_> {
    label.split('.').map(|part| {
        let number = part.parse::<i64>().ok();
        let runs = part.as_bytes().chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit());
        (number.is_none(), number, runs.map(run_key).collect::<Vec<_>>(), part)
    })
}

/// Digits are compared by their count first, since they may be too many for an integer.
fn run_key(run: &[u8]) -> (bool, usize, &[u8]) {
    if !run.iter().all(u8::is_ascii_digit) {
        return (true, 0, run);
    }

    let zeros = run.iter().take_while(|digit| **digit == b'0').count();
    (false, run.len() - zeros, &run[zeros..])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn digits_in_a_label_are_numbers() {
        let labels = [
            "2",
            "10",
            "alpha",
            "alpha.2",
            "alpha.10",
            "beta2",
            "beta10",
            "rc",
            "rc01",
            "rc1",
            "rc9",
            "rc9-fix2",
            "rc9-fix10",
            "rc10",
            "rc100000000000000000000",
            "",
        ];
        for (index, one) in labels.iter().enumerate() {
            for (other_index, other) in labels.iter().enumerate() {
                assert_eq!(compare(one, other), index.cmp(&other_index), "{one} {other}");
            }
        }
    }
}
