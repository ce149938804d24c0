//! Spreads parsing over the cores.

use std::panic::resume_unwind;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use crate::fs::core_count;
use crate::hcl::large_stack::{share_large_stack, spawn_with_large_stack};

/// Starting a thread costs about as much as reading one small module.
const MIN_ITEMS_PER_THREAD: usize = 4;

/// Runs `work` on all items, on large stacks, and returns the results in order. Uses fewer threads
/// if the system cannot start more. Blocks.
pub(crate) fn parallel_map<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let next = AtomicUsize::new(0);
    let take_items = || {
        let mut results = Vec::new();
        loop {
            let index = next.fetch_add(1, Ordering::Relaxed);
            let Some(item) = items.get(index) else { return results };
            results.push((index, work(item)));
        }
    };

    let threads = core_count().min(items.len() / MIN_ITEMS_PER_THREAD);
    let mut results = thread::scope(|scope| {
        let others: Vec<_> =
            (1..threads).flat_map(|_| spawn_with_large_stack(scope, take_items)).collect();

        let mut results = share_large_stack(take_items);
        for other in others {
            results.extend(other.join().unwrap_or_else(|panic| resume_unwind(panic)));
        }
        results
    });

    results.sort_by_key(|(index, _)| *index);
    results.into_iter().map(|(_, result)| result).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_keep_the_order_of_the_items() {
        for count in [0, 1, 10_000] {
            let items: Vec<usize> = (0..count).collect();
            assert_eq!(parallel_map(&items, |item| *item), items);
        }
    }
}
