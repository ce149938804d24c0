//! Spreads parsing over the cores.

use std::panic::resume_unwind;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use parking_lot::Mutex;

use crate::task::core_count;
use crate::task::large_stack::{share_large_stack, spawn_with_large_stack};

/// The number of items that justify another thread. Starting a thread costs about as much as
/// reading one small module.
const MIN_ITEMS_PER_THREAD: usize = 4;

/// Runs `work` on all items, on large stacks, and returns the results in order. Uses fewer threads
/// if the system cannot start more. Blocks the thread.
pub fn parallel_map<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let results: Vec<Mutex<Option<R>>> = items.iter().map(|_| Mutex::new(None)).collect();
    for_each_index(items.len(), &|index| *results[index].lock() = Some(work(&items[index])));

    results.into_iter().filter_map(Mutex::into_inner).collect()
}

/// Calls `work` once for each index below `count`. Not generic, so that it is compiled once.
fn for_each_index(count: usize, work: &(dyn Fn(usize) + Sync)) {
    let next = AtomicUsize::new(0);
    let take_items = || {
        loop {
            let index = next.fetch_add(1, Ordering::Relaxed);
            if index >= count {
                break;
            }
            work(index);
        }
    };

    let threads = core_count().min(count / MIN_ITEMS_PER_THREAD);
    thread::scope(|scope| {
        let others: Vec<_> =
            (1..threads).flat_map(|_| spawn_with_large_stack(scope, take_items)).collect();

        share_large_stack(take_items);
        for other in others {
            other.join().unwrap_or_else(|panic| resume_unwind(panic));
        }
    });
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
