//! `provender serve` and `provender mirror settings`.

mod access;
mod browser;
mod browsing;
mod damage_check;
pub(super) mod keys_and_usage;
mod listing;
mod module_page;
mod modules;
mod offers;
mod open_packages;
mod operation;
mod pages;
mod providers;
mod routes;
mod settings;
mod sign_in;
mod size_limit;
mod stored;
mod upstream;
