//! Remembers answers, so that a question is not asked again, even by simultaneous tasks.

use std::collections::HashMap;
use std::convert::Infallible;
use std::future::Future;
use std::hash::Hash;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::OnceCell;

/// How many answers are kept. A mirror can have any number of packages, and each is asked about for
/// a short time only.
const MOST: usize = 1000;

type Cell<V> = Arc<OnceCell<Arc<V>>>;

/// Remembers one answer for each key. Only [`answer`](Memo::answer) also remembers errors.
#[derive(Debug)]
pub struct Memo<K, V> {
    cells: Mutex<HashMap<K, Cell<V>>>,
}

impl<K, V> Default for Memo<K, V> {
    fn default() -> Self {
        Self { cells: Mutex::default() }
    }
}

impl<K: Eq + Hash, V> Memo<K, V> {
    /// The answer for `key`. Calls `ask` if there is none yet. If another task is already asking,
    /// waits for its answer, and asks again if that was an error.
    pub async fn get_or_ask<E, F>(&self, key: K, ask: impl FnOnce() -> F) -> Result<Arc<V>, E>
    where
        F: Future<Output = Result<V, E>>,
    {
        let cell = {
            // The map is still valid if a thread has panicked while it held the lock.
            let mut cells = self.cells();
            if cells.len() >= MOST && !cells.contains_key(&key) {
                cells.clear();
            }
            Arc::clone(cells.entry(key).or_default())
        };
        cell.get_or_try_init(|| async { ask().await.map(Arc::new) }).await.cloned()
    }

    fn cells(&self) -> MutexGuard<'_, HashMap<K, Cell<V>>> {
        self.cells.lock()
    }

    /// Forgets all answers.
    pub fn clear(&self) {
        self.cells().clear();
    }

    /// Like [`Self::get_or_ask`], but also remembers failures.
    pub async fn answer<F: Future<Output = V>>(&self, key: K, ask: impl FnOnce() -> F) -> Arc<V> {
        let ask = || async { Ok::<_, Infallible>(ask().await) };
        match self.get_or_ask(key, ask).await {
            Ok(answer) => answer,
            Err(never) => match never {},
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    #[tokio::test]
    async fn asks_once_for_each_key_and_again_after_an_error() {
        let memo = Memo::default();
        let asked = AtomicU32::new(0);
        let ask = |answer: Result<u32, ()>| {
            asked.fetch_add(1, Ordering::Relaxed);
            async move { answer }
        };
        assert_eq!(memo.get_or_ask("a", || ask(Err(()))).await, Err(()));
        let (one, other) =
            tokio::join!(memo.get_or_ask("a", || ask(Ok(7))), memo.get_or_ask("a", || ask(Ok(8))),);
        assert_eq!((*one.unwrap(), *other.unwrap()), (7, 7));
        assert_eq!(*memo.get_or_ask("b", || ask(Ok(9))).await.unwrap(), 9);
        assert_eq!(asked.load(Ordering::Relaxed), 3);
    }

    #[tokio::test]
    async fn answers_do_not_fill_the_memory() {
        let memo = Memo::default();
        for key in 0..=3 * MOST {
            assert_eq!(*memo.answer(key, || async { key }).await, key);
            assert!(memo.cells.lock().len() <= MOST);
        }
        assert_eq!(*memo.answer(3 * MOST, || async { 0 }).await, 3 * MOST);
    }

    #[tokio::test]
    async fn failures_that_are_answers_are_shared() {
        let memo = Memo::default();
        let (one, other) = tokio::join!(
            memo.answer("a", || async { Err::<u32, _>("dead") }),
            memo.answer("a", || async { Ok(1) }),
        );
        assert_eq!((*one, *other), (Err("dead"), Err("dead")));
        assert_eq!(*memo.answer("a", || async { Ok(2) }).await, Err("dead"));
    }
}
