//! What is known of the objects in a bucket from listings, so that a run asks for each page only once.
//!
//! Other processes write to the bucket, too. A directory is listed anew once this process has changed
//! something in it, because views have to include the records of others. Reading
//! from an older listing at most repeats work.

use std::collections::{BTreeMap, BTreeSet};

use crate::mirror::bucket::pack::ContentMd5;

/// By key. Keys are relative to the mirror's root.
pub(crate) type Objects = BTreeMap<String, Object>;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Object {
    pub(crate) size: u64,
    /// The MD5 of the content, if the store has it.
    pub(crate) tag: Option<ContentMd5>,
}

#[derive(Debug, Default)]
pub(crate) struct ListingCache {
    known: Objects,
    /// Directories that were listed with everything below them.
    covered: BTreeSet<String>,
    /// The names in the root, if it was listed. There is nothing below others.
    root: Option<BTreeSet<String>>,
    /// The keys that this process has changed since, with the time of the change.
    changed: BTreeMap<String, Generation>,
    generation: Generation,
}

/// Counts changes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Generation(u64);

impl ListingCache {
    /// Whether the objects below `dir` need not be listed.
    pub(crate) fn is_current(&self, dir: &str) -> bool {
        self.covers(dir) && below(&self.changed, dir).next().is_none()
    }

    /// The known objects below `dir`. What others have changed since it was listed may be missing.
    pub(crate) fn objects_below(&self, dir: &str) -> impl Iterator<Item = (&String, &Object)> {
        below(&self.known, dir)
    }

    /// An object that is known to exist.
    pub(crate) fn get(&self, key: &str) -> Option<Object> {
        self.known.get(key).copied()
    }

    /// Whether an object is known not to exist.
    pub(crate) fn is_known_missing(&self, key: &str) -> bool {
        !self.known.contains_key(key) && self.covers(key)
    }

    /// The time before a request for a listing.
    pub(crate) fn generation(&self) -> Generation {
        self.generation
    }

    /// Replaces what is known below `dir`, except what has changed since the request was sent.
    pub(crate) fn update(&mut self, dir: &str, found: Objects, asked: Generation) {
        self.changed.retain(|key, at| !is_below(key, dir) || *at > asked);
        let (changed, is_kept) = (&self.changed, |key: &String| !is_below(key, dir));
        self.known.retain(|key, _| is_kept(key) || changed.contains_key(key));
        self.known.extend(found.into_iter().filter(|(key, _)| !changed.contains_key(key)));
        self.covered.insert(dir.to_owned());
    }

    /// Notes which files and directories are in the root, but not what is in these.
    pub(crate) fn update_root(&mut self, names: BTreeSet<String>) {
        self.root = Some(names);
    }

    /// Notes an object that this process has written.
    pub(crate) fn put(&mut self, key: &str, object: Object) {
        self.known.insert(key.to_owned(), object);
        self.change(key);
    }

    /// Notes an object that this process has deleted.
    pub(crate) fn remove(&mut self, key: &str) {
        self.known.remove(key);
        self.change(key);
    }

    /// Has a directory listed anew, as after a change of something in it that has no name.
    pub(crate) fn invalidate(&mut self, dir: &str) {
        if dir.is_empty() {
            self.root = None;
        }
        self.change(&format!("{dir}/"));
    }

    /// Notes that a changed object needs no new listing, because no other process cares.
    pub(crate) fn clear_change(&mut self, key: &str) {
        self.changed.remove(key);
    }

    fn change(&mut self, key: &str) {
        self.generation.0 += 1;
        if let Some(names) = &mut self.root {
            names.insert(top_of(key).to_owned());
        }
        self.changed.insert(key.to_owned(), self.generation);
    }

    /// Whether the objects below `key` were listed.
    pub(crate) fn covers(&self, key: &str) -> bool {
        let parents = key.match_indices('/').map(|(at, _)| &key[..at]);
        let mut dirs = parents.chain(["", key]);
        let is_nowhere = |names: &BTreeSet<String>| !key.is_empty() && !names.contains(top_of(key));
        dirs.any(|dir| self.covered.contains(dir)) || self.root.as_ref().is_some_and(is_nowhere)
    }
}

/// The name in the root on the way to an object.
fn top_of(key: &str) -> &str {
    key.split('/').next().unwrap_or_default()
}

/// The entries below `dir`. This takes no longer if there are many others.
fn below<'m, V>(
    map: &'m BTreeMap<String, V>,
    dir: &str,
) -> impl Iterator<Item = (&'m String, &'m V)> {
    let start = if dir.is_empty() { String::new() } else { format!("{dir}/") };
    map.range(start.clone()..).take_while(move |(key, _)| key.starts_with(&start))
}

pub(crate) fn is_below(key: &str, dir: &str) -> bool {
    dir.is_empty() || key.strip_prefix(dir).is_some_and(|rest| rest.starts_with('/'))
}

#[cfg(test)]
mod tests {
    use super::*;

    const SMALL: Object = Object { size: 1, tag: None };

    fn below(listing: &ListingCache, dir: &str) -> Option<Objects> {
        let known = || listing.objects_below(dir).map(|(key, it)| (key.clone(), *it)).collect();
        listing.is_current(dir).then(known)
    }

    fn objects(keys: &[&str]) -> Objects {
        keys.iter().map(|key| ((*key).to_owned(), SMALL)).collect()
    }

    #[test]
    fn directory_is_listed_anew_after_a_change_in_it() {
        let mut listing = ListingCache::default();
        assert_eq!(below(&listing, "a"), None);
        let asked = listing.generation();
        listing.update("", objects(&["a/x", "a-b/x", "b/x"]), asked);
        assert_eq!(below(&listing, "a"), Some(objects(&["a/x"])));
        assert!(listing.get("a/x") == Some(SMALL) && listing.is_known_missing("a/y"));
        listing.put("a/y", SMALL);
        assert_eq!((below(&listing, "a"), below(&listing, "")), (None, None));
        assert_eq!(below(&listing, "b"), Some(objects(&["b/x"])));
        let asked = listing.generation();
        listing.update("a", objects(&["a/x", "a/y", "a/of-others"]), asked);
        assert_eq!(below(&listing, "a"), Some(objects(&["a/of-others", "a/x", "a/y"])));
        assert_eq!(below(&listing, "").unwrap().len(), 5);
    }

    #[test]
    fn forgotten_directory_is_listed_anew_once() {
        let mut listing = ListingCache::default();
        listing.update("", objects(&["a/b/x", "c/x"]), listing.generation());
        listing.invalidate("a/b");
        assert_eq!((below(&listing, "a"), below(&listing, "")), (None, None));
        assert!(below(&listing, "c").is_some() && listing.get("a/b/x").is_some());
        listing.update("a/b", objects(&["a/b/y"]), listing.generation());
        assert_eq!(below(&listing, "a"), Some(objects(&["a/b/y"])));
    }

    #[test]
    fn nothing_is_below_names_that_are_not_in_the_root() {
        let mut listing = ListingCache::default();
        assert!(!listing.is_known_missing("a/x"));
        listing.update_root(["b".to_owned()].into());
        assert_eq!((below(&listing, "a"), below(&listing, "b")), (Some(Objects::new()), None));
        assert!(below(&listing, "").is_none() && listing.is_known_missing("a/x"));
        // Others may add to a directory that this process has made.
        listing.put("a/x", SMALL);
        assert!(below(&listing, "a").is_none() && !listing.is_known_missing("a/y"));
        assert!(listing.is_known_missing("c/x"));
        listing.invalidate("");
        assert!(!listing.is_known_missing("c/x"));
    }

    #[test]
    fn what_changes_during_a_request_is_not_overwritten_by_its_response() {
        let mut listing = ListingCache::default();
        listing.put("a/new", SMALL);
        let asked = listing.generation();
        listing.put("a/newer", SMALL);
        listing.remove("a/gone");
        listing.update("a", objects(&["a/new", "a/gone"]), asked);
        assert!(listing.get("a/newer") == Some(SMALL) && listing.is_known_missing("a/gone"));
        assert_eq!(below(&listing, "a"), None);
    }
}
