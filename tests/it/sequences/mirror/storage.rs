//! The mirrors, and the commands of their operator.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use super::directory::MirrorDir;
use super::step::{Destination, Name, Release};
use crate::sequences::checkout::{Checkout, Transcript, remove};
use crate::sequences::origins::platforms;
use crate::support::archive::{release_entries, zh, zip};
use crate::support::signing::Signer;
use crate::support::tree;

pub(super) struct Storage {
    /// The mirror that the project fills.
    pub(super) source: MirrorDir,
    /// The own releases that the source has accepted, including the deleted ones.
    pub(super) published: BTreeSet<Release>,
    pub(super) deleted: BTreeSet<Release>,
    /// A machine without the project file.
    operator: Checkout,
}

/// Which files are published under a version number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Content {
    Original,
    Other,
}

impl Storage {
    pub(super) fn new(operator: Checkout) -> Self {
        // In a repository, `publish` would take only the files that git tracks.
        remove(&operator.context.work_dir().join(".git"));

        Self {
            source: MirrorDir(operator.context.path("source")),
            published: BTreeSet::new(),
            deleted: BTreeSet::new(),
            operator,
        }
    }

    pub(super) fn destination(&self, destination: Destination) -> MirrorDir {
        MirrorDir(self.operator.context.path(match destination {
            Destination::New => "new",
            Destination::Replica => "replica",
        }))
    }

    /// Replaces the previous backup by a plain copy of the source's files.
    pub(super) fn back_up(&self) {
        let backup = self.backup();
        remove(&backup.0);

        if self.source.0.exists() {
            tree::copy(&self.source.0, &backup.0);
        }
    }

    pub(super) fn backup(&self) -> MirrorDir {
        MirrorDir(self.operator.context.path("backup"))
    }

    /// Whether the source has neither packages nor reserved numbers.
    pub(super) fn is_empty(&self) -> bool {
        self.published.is_empty() && self.source.offers().is_empty()
    }

    pub(super) fn publish(&mut self, release: Release) -> Transcript {
        let transcript = self.publish_to(&self.source, release, Content::Original);
        if transcript.is_success() {
            self.published.insert(release);
        }

        transcript
    }

    pub(super) fn publish_to(
        &self,
        mirror: &MirrorDir,
        release: Release,
        content: Content,
    ) -> Transcript {
        let Release(name, version) = release;
        remove(&self.operator.context.work_dir().join("dist"));

        let key = if name == Name::OwnProvider {
            self.write_provider(version, content);
            "--key key.asc"
        } else {
            self.operator.context.write("dist/main.tf", format!("# {version} {content:?}\n"));
            ""
        };

        self.run(&format!("publish {} dist {key} --mirror {mirror}", release.address()))
    }

    fn write_provider(&self, version: &str, content: Content) {
        let context = &self.operator.context;
        let prefix = format!("terraform-provider-own_{version}");
        let size = if content == Content::Original { 1 } else { 2 };
        let archive = zip(&release_entries("own", version, "5", size));

        let mut sums = String::new();
        for platform in platforms() {
            let digest = zh(&archive).replace("zh:", "");
            writeln!(sums, "{digest}  {prefix}_{platform}.zip").unwrap();
            context.write(&format!("dist/{prefix}_{platform}.zip"), &archive);
        }

        let signer = Signer::publisher();
        context.write(&format!("dist/{prefix}_SHA256SUMS.sig"), signer.sign(sums.as_bytes()));
        context.write(&format!("dist/{prefix}_SHA256SUMS"), sums);
        context.write("key.asc", signer.armor());
    }

    pub(super) fn delete(&mut self, release: Release) -> Transcript {
        let transcript = self.delete_from(&self.source, release);
        if transcript.is_success() {
            self.deleted.insert(release);
        }

        transcript
    }

    pub(super) fn delete_from(&self, mirror: &MirrorDir, release: Release) -> Transcript {
        self.run(&format!("mirror delete {} --mirror {mirror} --yes", release.address()))
    }

    pub(super) fn copy(&self, destination: Destination) -> Transcript {
        let target = self.prepare(destination);

        self.run(&format!("mirror copy --from {} --to {target}", self.source))
    }

    pub(super) fn export_and_import(&self, destination: Destination) -> Transcript {
        let target = self.prepare(destination);

        let mut transcript = Transcript::default();
        let mut export = format!("mirror export update.tar --json --mirror {}", self.source);
        if destination == Destination::Replica {
            transcript.append(self.run(&format!("mirror receipt receipt.json --mirror {target}")));
            export.push_str(" --since receipt.json");
        }
        transcript.append(self.run(&export));

        // There is no digest if nothing is new.
        if let Some(digest) = transcript.last().result()["digest"].as_str() {
            let import = format!("mirror import update.tar --digest {digest} --mirror {target}");
            transcript.append(self.run(&import));
        }

        transcript
    }

    fn run(&self, arguments: &str) -> Transcript {
        self.operator.provender_in(".", arguments)
    }

    fn prepare(&self, destination: Destination) -> MirrorDir {
        let target = self.destination(destination);
        if destination == Destination::New {
            remove(&target.0);
        }

        target
    }
}
