//! Scheduling for all commands that download packages: metadata is requested ahead, then several
//! packages are processed at once, the largest first.
//!
//! If a large package started last, all other workers would be idle meanwhile. Sizes become known
//! late and only in part, so a free worker takes the largest package known at that time. A task
//! that has to wait for a host gives its slot to another task.

use std::sync::Arc;

use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tracing::{Instrument, Span};

/// How many items are prepared before a worker is free for them.
const MAX_PREFETCH: usize = 64;

/// The result of preparing an item: its outcome, or work that needs a slot.
pub enum PreparedWork<W, O> {
    /// No work is needed.
    Done(O),
    Work {
        work: W,
        /// Size in bytes, or 0 if unknown.
        size: u64,
    },
}

/// A worker slot, released while a task waits.
#[derive(Debug)]
pub struct WorkerSlot {
    semaphore: Arc<Semaphore>,
    permit: Mutex<Option<OwnedSemaphorePermit>>,
}

impl WorkerSlot {
    /// Waits until one of `slots` is free.
    pub async fn acquire(slots: &Arc<Semaphore>) -> Self {
        let permit = Arc::clone(slots).acquire_owned().await;
        Self { semaphore: Arc::clone(slots), permit: Mutex::new(permit.ok()) }
    }

    /// Releases the slot until `wait` is over, then waits for a free one.
    pub(crate) fn release_during<'a>(&'a self, wait: BoxFuture<'a, ()>) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            *self.permit.lock() = None;
            wait.await;
            let permit = Arc::clone(&self.semaphore).acquire_owned().await;
            *self.permit.lock() = permit.ok();
        })
    }
}

/// Prepares all `items` and works on the results, with up to `jobs` tasks of each kind at once. The
/// outcomes are in no particular order. Both steps of an item run in its `span`.
pub async fn run_largest_first<I, W, O, P, F>(
    items: impl IntoIterator<Item = I>,
    jobs: usize,
    span: impl Fn(&I) -> Span,
    prepare: impl Fn(I) -> P,
    work: impl Fn(W, WorkerSlot) -> F,
) -> Vec<O>
where
    P: Future<Output = PreparedWork<W, O>>,
    F: Future<Output = O>,
{
    let mut items = items.into_iter();
    let slots = Arc::new(Semaphore::new(jobs));
    let mut preparing = FuturesUnordered::new();
    let mut ready: Vec<(u64, (W, Span))> = Vec::new();
    let mut working = FuturesUnordered::new();
    let mut outcomes = Vec::with_capacity(items.size_hint().0);

    loop {
        // Prepare more items than there are slots, so that there are sizes to choose from.
        while preparing.len() < jobs && preparing.len() + ready.len() < MAX_PREFETCH {
            let Some(item) = items.next() else { break };
            let span = span(&item);
            preparing
                .push(prepare(item).instrument(span.clone()).map(move |prepared| (prepared, span)));
        }

        // With nothing in progress, the loop above has stopped only because no item is left.
        if preparing.is_empty() && ready.is_empty() && working.is_empty() {
            return outcomes;
        }

        // Wait for a slot in the same `select!`, because running tasks advance only while they are
        // polled. The item is chosen once the slot is free, when the most sizes are known.
        tokio::select! {
            Some((prepared, span)) = preparing.next() => match prepared {
                PreparedWork::Done(outcome) => outcomes.push(outcome),
                PreparedWork::Work { work, size } => ready.push((size, (work, span))),
            },
            Some(outcome) = working.next() => outcomes.push(outcome),
            slot = WorkerSlot::acquire(&slots), if !ready.is_empty() => {
                if let Some((largest, span)) = pop_largest(&mut ready) {
                    working.push(work(largest, slot).instrument(span));
                }
            }
        }
    }
}

/// Like [`run_largest_first`], for items that need no preparation and have no known size.
pub async fn run_unsized<I, O, F: Future<Output = O>>(
    items: impl IntoIterator<Item = I>,
    jobs: usize,
    span: impl Fn(&I) -> Span,
    work: impl Fn(I, WorkerSlot) -> F,
) -> Vec<O> {
    let prepare = |work| std::future::ready(PreparedWork::Work { work, size: 0 });
    run_largest_first(items, jobs, span, prepare, work).await
}

/// Removes the largest of the `(size, work)` pairs that wait for a slot. Ties go to the oldest.
fn pop_largest<W>(ready: &mut Vec<(u64, W)>) -> Option<W> {
    let sizes = ready.iter().enumerate().rev();
    let (index, _) = sizes.max_by_key(|(_, (size, _))| *size)?;
    let (_, work) = ready.remove(index);
    Some(work)
}

#[cfg(test)]
mod tests {
    use std::cell::{Cell, RefCell};

    use futures_util::FutureExt;
    use futures_util::future::ready;
    use tokio::sync::oneshot;
    use tokio::task::yield_now;

    use super::*;

    #[test]
    fn largest_is_popped_first_and_ties_are_fifo() {
        let mut waiting = vec![(1, "a"), (7, "b"), (0, "c"), (7, "d")];

        let order: Vec<_> = std::iter::from_fn(|| pop_largest(&mut waiting)).collect();
        assert_eq!(order, ["b", "d", "a", "c"]);
    }

    #[tokio::test]
    async fn all_items_finish_within_the_concurrency_limit() {
        let working = &Cell::new(0);
        let peak = &Cell::new(0);
        let prepare = |item: u64| {
            ready(match item % 3 {
                0 => PreparedWork::Done(item),
                _ => PreparedWork::Work { work: item, size: item },
            })
        };

        let work = |item, slot: WorkerSlot| async move {
            working.set(working.get() + 1);
            peak.set(peak.get().max(working.get()));
            yield_now().await;
            working.set(working.get() - 1);
            drop(slot);
            item
        };

        let mut outcomes = run_largest_first(0..200, 4, |_| Span::none(), prepare, work).await;
        outcomes.sort_unstable();

        assert_eq!(outcomes, (0..200).collect::<Vec<_>>());
        assert_eq!(peak.get(), 4);
    }

    #[tokio::test]
    async fn waiting_task_releases_its_slot() {
        let (wake, woken) = oneshot::channel::<()>();
        let woken = &RefCell::new(Some(woken));
        let wake = &RefCell::new(Some(wake));

        let prepare = |item: u64| ready(PreparedWork::Work { work: item, size: item });
        // The larger task waits until the other one is done. With one slot, the other one needs
        // that slot.
        let work = |item, slot: WorkerSlot| async move {
            if item == 2 {
                let woken = woken.borrow_mut().take().unwrap();
                slot.release_during(woken.map(|_| ()).boxed()).await;
            } else {
                wake.borrow_mut().take().unwrap().send(()).unwrap();
            }
            item
        };

        let outcomes: Vec<u64> =
            run_largest_first([2, 1], 1, |_| Span::none(), prepare, work).await;
        assert_eq!(outcomes, [1, 2]);
    }
}
