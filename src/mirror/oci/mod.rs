//! A mirror in an OCI registry, as a tree of files.
//!
//! OpenTofu reads providers and modules from the same repositories (facts/serving 3). Where the files of a
//! mirror are:
//!
//! | file | place |
//! |---|---|
//! | the package of a provider, and its records | the layers of one manifest, tagged `OS_ARCH_VERSION` |
//! | `VERSION.json` | the index `VERSION`, from which OpenTofu learns the platforms |
//! | the package of a module, and what is known of it | the layers of one manifest, tagged `VERSION` |
//! | lists of versions | the tags |
//! | any other file | a manifest of its own |
//!
//! Lists and `VERSION.json` are not stored: they are computed from what clients see, so `verify` compares that with
//! the records. Each package has a tag of its own, so runs at the same time cannot lose each other's packages:
//! after writing an index, each lists the tags again, as in a [bucket](crate::bucket). Such tags also keep
//! registries from deleting the manifests as unused.

mod contents;
mod edit;
mod error;
mod file_tag;
mod listing;
mod location;
mod repository;
mod tree;

pub(crate) use location::OciMirrorLocation;
pub(crate) use tree::OciTree;
