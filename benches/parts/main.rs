//! Benchmarks of the steps that dominate the time of a run: `cargo bench`.
//!
//! `cargo bench --bench parts -- archive` runs one group; `compare.sh` beside this directory
//! measures whole commands against the real `terraform`. Where another crate could do the work, it
//! is measured beside ours.

mod archive;
mod constraints;
mod hash;
mod lock_file;
mod mirror;
mod mirror_directory;
mod payload;
mod verify;

fn main() {
    divan::main();
}
