//! Buckets of object stores (S3 and compatible, Google Cloud Storage, Azure Blob Storage) as trees of
//! files, and as places of modules.
//!
//! Floor 3. The library `object_store` speaks the protocols, and [`http`](crate::http) sends its
//! requests.

mod content;
mod documents;
mod fault;
mod listing;
mod object_address;
mod objects;
mod pack;
mod place;
mod transfer;
mod tree;

pub use object_address::{InlineCredentials, ObjectAddress};
pub use objects::{ListedObject, ObjectReader};
pub use place::{BucketLocation, BucketLocationError};
pub use tree::Bucket;
