//! Records in a saved plan which locked packages it was made with (promise 4).
//!
//! A plan keeps what it has read from data files, but has neither these files nor a commit. The
//! record is one more entry in its zip archive, which the tools ignore.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Cursor, Write as _};
use std::path::PathBuf;

use zip::write::SimpleFileOptions;
use zip::{ZipArchive, ZipWriter};

use provender_foundation::diagnostic::with_causes;
use provender_foundation::fs::{Durability, FileFingerprint, RootedPath, write_atomically};

pub(super) const RECORD_NAME: &str = "provender-modules.json";

/// The locked hashes by call.
pub(super) type PackageHashes = BTreeMap<String, String>;

/// The record for a plan that the tool is about to save.
#[derive(Debug)]
pub struct PlanRecord {
    path: PathBuf,
    /// An older plan at that path, which stays if the tool fails.
    previous: Option<FileFingerprint>,
    hashes: PackageHashes,
}

impl PlanRecord {
    pub(super) fn new(path: PathBuf, hashes: PackageHashes) -> Self {
        Self { previous: FileFingerprint::read(&path).ok(), path, hashes }
    }

    /// Adds the record if the tool has saved a plan. A failure is only logged, since the plan may
    /// be encrypted, and `apply` warns about a missing record. Blocks.
    pub fn write(&self) {
        let is_new = FileFingerprint::read(&self.path).is_ok_and(|now| Some(now) != self.previous);

        if is_new && let Err(error) = self.rewrite_plan() {
            tracing::info!("cannot record the locked modules in the plan: {}", with_causes(&error));
        }
    }

    fn rewrite_plan(&self) -> io::Result<()> {
        let mut plan = ZipArchive::new(File::open(&self.path)?)?;
        let mut copy = ZipWriter::new(Cursor::new(Vec::new()));
        for index in 0..plan.len() {
            copy.raw_copy_file(plan.by_index_raw(index)?)?;
        }
        drop(plan);

        copy.start_file(RECORD_NAME, SimpleFileOptions::default())?;
        copy.write_all(&serde_json::to_vec(&self.hashes)?)?;
        let bytes = copy.finish()?.into_inner();

        write_atomically(&RootedPath::from_file(&self.path), &bytes, Durability::Synced)
            .map_err(io::Error::other)
    }
}
