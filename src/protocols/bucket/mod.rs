//! Access to object stores: S3 and compatible servers, Google Cloud Storage and Azure Blob Storage.
//! A bucket can hold a mirror or a module source.
//!
//! The `object_store` library implements the protocols, and `connector` sends its requests through
//! the `http` module.
//!
//! - `location`: the URL of a bucket (`BucketLocation`), and opening it.
//! - `object_address`, `object_reader`: parse and download `s3::` and `gcs::` module sources.
//! - `transfer`: uploads and downloads.
//! - `aws_credentials`: keeps the key of an `aws_login`, which is that of an `aws_container`, or of an
//!   `aws_profile` through the `aws_sdk`.
//! - `google_login`, `google_credentials`: Google's logins without a key.
//!
//! Specifications:
//!
//! - <https://docs.aws.amazon.com/AmazonS3/latest/API/Welcome.html>
//! - <https://cloud.google.com/storage/docs/xml-api/overview>
//! - <https://learn.microsoft.com/rest/api/storageservices/blob-service-rest-api>

mod aws_container;
mod aws_credentials;
mod aws_login;
mod aws_profile;
#[cfg_attr(not(feature = "aws-profiles"), path = "aws_sdk_absent.rs")]
mod aws_sdk;
mod connector;
mod error;
mod google_credentials;
mod google_login;
mod location;
mod names;
mod object_address;
mod object_reader;
mod transfer;

pub use aws_login::{AwsProfile, has_aws_credential_variables};
pub use error::{
    config_error, is_full, is_not_found, is_not_implemented, is_transient_for_key, store_error,
    transfer_error,
};
pub use google_login::has_google_credentials;
pub use location::{BucketKind, BucketLocation, BucketSettings};
pub use object_address::{InlineCredentials, ObjectAddress};
pub use object_reader::{ListedObject, ObjectReader};
pub use transfer::{TransferError, Uploader, download};
