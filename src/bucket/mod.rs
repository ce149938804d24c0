//! Buckets of object stores (S3 and compatible, Google Cloud Storage, Azure Blob Storage) as trees of
//! files, and as places of modules.
//!
//! Floor 3. The library `object_store` speaks the protocols, and [`http`](crate::http) sends its
//! requests.

mod aws_profile;
mod connector;
mod error;
mod location;
mod object_address;
mod object_listing;
mod object_reader;
mod transfer;

pub(crate) use aws_profile::{aws_profile_variables, named_aws_profile_variables};
pub(crate) use error::{config_error, is_not_found, store_error, transfer_error};
pub(crate) use location::{BucketKind, BucketLocation, BucketLocationError};
pub(crate) use object_address::{InlineCredentials, ObjectAddress};
pub(crate) use object_reader::{ListedObject, ObjectReader};
pub(crate) use transfer::{TransferError, Uploader, download};
