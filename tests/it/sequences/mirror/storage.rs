//! The mirrors, and the commands of their operator.

use std::collections::{BTreeSet, VecDeque};
use std::fmt::Write as _;

use provender_test_support::archive::{release_entries, zh, zip};
use provender_test_support::exit_code;
use provender_test_support::signing::Signer;
use provender_test_support::tree::{self, remove_path};
use serde_json::Value;

use super::directory::{MirrorDir, Offer};
use super::step::{DeltaDelivery, Destination, Disk, Name, PackageVersion};
use crate::sequences::checkout::{Checkout, Transcript};
use crate::sequences::origins::release_platforms;

pub(super) struct Storage {
    /// The mirror that the project fills.
    pub(super) source: MirrorDir,
    /// The mirror behind a one-way link, which gets only deltas.
    pub(super) site: MirrorDir,
    pub(super) releases: OwnReleases,
    /// The own releases at the last transfer to the replica.
    replicated: OwnReleases,
    /// The delta that the site has imported in the last step that concerned it.
    pub(super) arrived: Option<Delta>,
    lost: VecDeque<Delta>,
    delta_count: usize,
    /// A machine without the project file.
    operator: Checkout,
}

/// The own releases that the source has accepted.
#[derive(Clone, Default)]
pub(super) struct OwnReleases {
    /// Includes the deleted ones.
    pub(super) published: BTreeSet<PackageVersion>,
    pub(super) deleted: BTreeSet<PackageVersion>,
}

/// An exported file.
pub(super) struct Delta {
    file: String,
    digest: String,
    /// What the source offered at the time of the export.
    pub(super) offers: BTreeSet<Offer>,
    /// The versions that the source denied at that time, as `ADDRESS@VERSION`.
    pub(super) denials: BTreeSet<String>,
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
        remove_path(&operator.context.work_dir().join(".git"));

        Self {
            source: MirrorDir(operator.context.path("source")),
            site: MirrorDir(operator.context.path("site")),
            releases: OwnReleases::default(),
            replicated: OwnReleases::default(),
            arrived: None,
            lost: VecDeque::new(),
            delta_count: 0,
            operator,
        }
    }

    pub(super) fn destination(&self, destination: Destination) -> MirrorDir {
        MirrorDir(self.operator.context.path(match destination {
            Destination::New => "new",
            Destination::Replica => "replica",
        }))
    }

    /// Replaces the previous backup by a plain copy of a mirror's files.
    pub(super) fn back_up(&self, mirror: &MirrorDir) {
        let backup = self.backup();
        remove_path(&backup.0);

        if mirror.0.exists() {
            tree::copy(&mirror.0, &backup.0);
        }
    }

    pub(super) fn backup(&self) -> MirrorDir {
        MirrorDir(self.operator.context.path("backup"))
    }

    /// Whether the source has neither packages nor reserved numbers.
    pub(super) fn is_empty(&self) -> bool {
        self.releases.published.is_empty() && self.source.offers().is_empty()
    }

    pub(super) fn publish(&mut self, release: PackageVersion) -> Transcript {
        let transcript = self.publish_to(&self.source, release, Content::Original);
        if transcript.is_success() {
            self.releases.published.insert(release);
        }

        transcript
    }

    pub(super) fn publish_to(
        &self,
        mirror: &MirrorDir,
        release: PackageVersion,
        content: Content,
    ) -> Transcript {
        let PackageVersion(name, version) = release;
        remove_path(&self.operator.context.work_dir().join("dist"));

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
        for platform in release_platforms() {
            let digest = zh(&archive).replace("zh:", "");
            writeln!(sums, "{digest}  {prefix}_{platform}.zip").unwrap();
            context.write(&format!("dist/{prefix}_{platform}.zip"), &archive);
        }

        let signer = Signer::publisher();
        context.write(&format!("dist/{prefix}_SHA256SUMS.sig"), signer.sign(sums.as_bytes()));
        context.write(&format!("dist/{prefix}_SHA256SUMS"), sums);
        context.write("key.asc", signer.armor());
    }

    pub(super) fn delete(&mut self, release: PackageVersion) -> Transcript {
        let transcript = self.delete_from(&self.source, release);
        if transcript.is_success() {
            self.releases.deleted.insert(release);
        }

        transcript
    }

    pub(super) fn delete_from(&self, mirror: &MirrorDir, release: PackageVersion) -> Transcript {
        self.run(&format!("mirror delete {} --mirror {mirror} --yes", release.address()))
    }

    /// The versions that a mirror records as denied, as `ADDRESS@VERSION`.
    pub(super) fn denials(&self, mirror: &MirrorDir) -> BTreeSet<String> {
        let mut entries = self.run(&format!("mirror list {mirror} --json")).json_list("entries");
        entries.retain(|entry| entry["status"]["kind"] == "denied");

        entries.iter().map(release_address).collect()
    }

    /// Records a range that has only `release`. Unlike an exact version, it gives the source no entry
    /// for a version that it lacks.
    pub(super) fn deny_range(&self, PackageVersion(name, version): PackageVersion) -> Transcript {
        let block = format!("deny \"{}@>= {version}, <= {version}\" {{}}\n", name.address());
        self.operator.context.write("rules/range.hcl", block);

        let command = format!("mirror --config range.hcl --to {}", self.source);
        self.operator.provender_in("rules", &command)
    }

    /// Allows `release` at each copy that denies it, because no transfer lifts a denial.
    pub(super) fn allow_at_copies(&self, release: PackageVersion) -> Transcript {
        let address = release.address();
        self.operator.context.write("rules/allow.hcl", format!("allow \"{address}\" {{}}\n"));

        let mut transcript = Transcript::default();
        for copy in [&self.destination(Destination::Replica), &self.site] {
            if self.denials(copy).contains(&address) {
                let command = format!("mirror --config allow.hcl --to {copy}");
                transcript.append(self.operator.provender_in("rules", &command));
            }
        }

        transcript
    }

    pub(super) fn copy(&mut self, destination: Destination) -> Transcript {
        let target = self.prepare(destination);

        self.receive(&format!("copy --from {}", self.source), &target)
    }

    pub(super) fn export_and_import(
        &mut self,
        destination: Destination,
        options: &str,
    ) -> Transcript {
        let target = self.prepare(destination);

        let (mut transcript, delta) = self.export("update.tar", options);
        if let Some(delta) = delta {
            transcript.append(self.import(&delta, &target));
        }

        transcript
    }

    pub(super) fn export_since_receipt(&mut self) -> Transcript {
        let replica = self.destination(Destination::Replica);

        let mut transcript = self.run(&format!("mirror receipt receipt.json --mirror {replica}"));
        transcript.append(self.export_and_import(Destination::Replica, "--since receipt.json"));
        transcript
    }

    /// No receipt comes back over a one-way link, so the source writes its own after each export.
    pub(super) fn send_delta(&mut self, delivery: DeltaDelivery) -> Transcript {
        self.arrived = None;

        let options = if self.delta_count == 0 { "" } else { "--since sent.json" };
        let (mut transcript, delta) = self.export(&format!("{}.tar", self.delta_count), options);
        let Some(delta) = delta else { return transcript };

        self.delta_count += 1;
        transcript.append(self.run(&format!("mirror receipt sent.json --mirror {}", self.source)));
        match delivery {
            DeltaDelivery::OnTime => transcript.append(self.deliver(delta)),
            DeltaDelivery::Lost => self.lost.push_back(delta),
        }

        transcript
    }

    pub(super) fn import_late_delta(&mut self) -> Transcript {
        self.arrived = None;

        self.lost.pop_front().map(|delta| self.deliver(delta)).unwrap_or_default()
    }

    fn deliver(&mut self, delta: Delta) -> Transcript {
        self.back_up(&self.site);

        let transcript = self.import(&delta, &self.site);
        self.arrived = Some(delta);
        transcript
    }

    pub(super) fn can_restore(&self) -> bool {
        !self.destination(Destination::Replica).offers().is_empty()
    }

    pub(super) fn restore(&mut self, disk: Disk) -> Transcript {
        if !self.can_restore() {
            return Transcript::default();
        }

        if disk == Disk::Erased {
            remove_path(&self.source.0);
            self.releases = self.replicated.clone();
        }
        self.back_up(&self.source);

        let replica = self.destination(Destination::Replica);
        self.receive(&format!("copy --from {replica} --accept-new-keys"), &self.source)
    }

    /// There is no delta if the export fails.
    fn export(&self, file: &str, options: &str) -> (Transcript, Option<Delta>) {
        let source = &self.source;
        let transcript =
            self.run(&format!("mirror export {file} {options} --json --mirror {source}"));

        let digest = transcript.last().json()["result"]["digest"].as_str().map(str::to_owned);
        let delta = digest.map(|digest| Delta {
            file: file.into(),
            digest,
            offers: source.offers(),
            denials: self.denials(source),
        });
        (transcript, delta)
    }

    fn import(&self, delta: &Delta, target: &MirrorDir) -> Transcript {
        self.receive(&format!("import {} --digest {}", delta.file, delta.digest), target)
    }

    /// Runs `mirror copy` or `mirror import`.
    fn receive(&self, command: &str, target: &MirrorDir) -> Transcript {
        let command = format!("mirror {command} --json --mirror {target}");
        let transcript = self.run(&command);

        // The tools' `providers mirror` adds unsigned versions, also of providers with a pinned key.
        if transcript.last().code == exit_code::VERIFICATION
            && transcript.stdout_contains("to get its signature")
        {
            return self.run(&format!("{command} --accept-new-keys"));
        }

        transcript
    }

    fn run(&self, arguments: &str) -> Transcript {
        self.operator.provender_in(".", arguments)
    }

    fn prepare(&mut self, destination: Destination) -> MirrorDir {
        let target = self.destination(destination);
        match destination {
            Destination::New => remove_path(&target.0),
            Destination::Replica => self.replicated = self.releases.clone(),
        }

        target
    }
}

/// `ADDRESS@VERSION` for an object in the output of `--json`. The version may be empty.
pub(super) fn release_address(object: &Value) -> String {
    ["address", "version"].map(|field| object[field].as_str().unwrap_or_default()).join("@")
}
