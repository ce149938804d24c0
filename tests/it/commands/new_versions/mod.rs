//! Features of the newest releases of the tools, and of releases that do not exist yet.

mod audit;
mod backend_alias;
mod not_understood;
mod requirements;
