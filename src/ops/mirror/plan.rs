//! Plans a mirror run: which packages to fetch and which to keep, before anything changes.

use std::collections::{BTreeMap, BTreeSet};

use std::sync::Arc;

use futures_util::StreamExt;
use futures_util::stream;
use tracing::Instrument;

use crate::address::{Platform, ProviderAddr};
use crate::document::{
    AvailableVersions, OfferedVersion, PackageId, RefusedRelease, WantedVersions,
};
use crate::failure::{Classify, Diagnostic, ExitCode, hint};
use crate::ops::packages::selection::{Candidates, ChoiceError, versions_error};
use crate::ops::results::outcome::NAME_PLATFORMS_HINT;
use crate::ops::spans::provider_span;
use crate::ops::versions::tell_oddities;
use crate::ops::{Choice, Wish};
use crate::source::Source;
use crate::version::{Prereleases, Version};

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PlatformChoice {
    Listed(BTreeSet<Platform>),
    /// All platforms that the registry lists for a version.
    All,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MissingPlatformPolicy {
    /// Reports a failure.
    Error,
    /// Skips the package and reports that.
    Skip,
}

/// The requested packages, and what could not be planned.
#[derive(Debug, Default)]
pub(in crate::ops) struct Wanted {
    pub(in crate::ops) packages: BTreeSet<PackageId>,
    /// What registries have of the providers.
    pub(in crate::ops) offered: BTreeMap<ProviderAddr, BTreeSet<Version>>,
    /// The versions by what needs them.
    pub(in crate::ops) by: BTreeMap<String, WantedVersions>,
    /// Packages that do not exist according to the registry's own list.
    pub(in crate::ops) unlisted: BTreeSet<PackageId>,
    /// Addresses without a matching version, and registries that do not respond.
    pub(in crate::ops) failures: Vec<Diagnostic>,
}

/// Asks the source about everything that the wishes leave open, for up to `jobs` providers at once.
pub(in crate::ops) async fn wanted(
    source: &dyn Source,
    wishes: &[Wish],
    platforms: &PlatformChoice,
    prereleases: Prereleases,
    jobs: usize,
) -> Wanted {
    let mut by_addr: BTreeMap<&ProviderAddr, Vec<&Wish>> = BTreeMap::new();
    for wish in wishes {
        by_addr.entry(&wish.addr).or_default().push(wish);
    }
    let parts = stream::iter(by_addr)
        .map(|(addr, wishes)| async move {
            wanted_of_provider(source, addr, &wishes, platforms, prereleases)
                .instrument(provider_span(addr))
                .await
        })
        .buffered(jobs)
        .collect::<Vec<_>>()
        .await;
    let mut wanted = Wanted::default();
    for part in parts {
        wanted.packages.extend(part.packages);
        wanted.offered.extend(part.offered);
        for (name, versions) in part.by {
            wanted.by.entry(name).or_default().extend(versions);
        }
        wanted.unlisted.extend(part.unlisted);
        wanted.failures.extend(part.failures);
    }
    wanted
}

async fn wanted_of_provider(
    source: &dyn Source,
    addr: &ProviderAddr,
    wishes: &[&Wish],
    platforms: &PlatformChoice,
    prereleases: Prereleases,
) -> Wanted {
    let mut wanted = Wanted::default();
    for wish in wishes {
        if let Some(version) = &wish.previous {
            source.policy().note_locked(addr, version, &wish.locked);
        }
    }
    let exact = |wish: &&Wish| matches!(wish.choice, Choice::Exactly(_));
    // Exact versions for given platforms need no list, so a second run makes no requests.
    let needs_list = *platforms == PlatformChoice::All || !wishes.iter().all(exact);
    let answer = if needs_list {
        match source.available_versions(addr).await {
            Ok(answer) => {
                tell_oddities(addr, &answer);
                let (policy, offered) = (source.policy(), answer.versions.iter());
                let check = |it: &OfferedVersion| policy.rules.check_provider(addr, &it.version);
                policy.note_denied(offered.filter_map(|it| check(it).err()));
                // Mirrors have only some versions, and name no protocols.
                if answer.versions.iter().any(|it| !it.protocols.is_empty()) {
                    let versions = answer.versions.iter().map(|it| it.version.clone());
                    wanted.offered.insert(addr.clone(), versions.collect());
                }
                answer
            }
            Err(source) => {
                wanted.failures.push(versions_error(addr, source));
                return wanted;
            }
        }
    } else {
        Arc::default()
    };
    let mut refusals = Vec::new();
    for wish in wishes {
        let candidates = Candidates::of(source, addr, &answer, wish.previous.as_ref());
        match candidates.choose(&wish.constraints, &wish.choice, prereleases).await {
            Ok(versions) => {
                if let Some(name) = &wish.by {
                    let of_name = wanted.by.entry(name.clone()).or_default();
                    of_name.entry(addr.clone()).or_default().extend(versions.iter().cloned());
                }
                wanted.add(addr, versions, platforms, &answer);
            }
            Err(ChoiceError::Refused(mut refused)) => {
                refused.needed_by.extend(wish.by.clone());
                wanted.refuse(&mut refusals, *refused);
            }
            Err(ChoiceError::Other(error)) => wanted.failures.push(error),
        }
    }
    wanted
}

impl Wanted {
    /// Reports a refused version once, with all that need it. `earlier` has the refusals so far, each
    /// with the index of its failure.
    fn refuse(&mut self, earlier: &mut Vec<(usize, RefusedRelease)>, mut refused: RefusedRelease) {
        if let Some((index, known)) = earlier.iter_mut().find(|(_, it)| it.is_same(&refused)) {
            known.needed_by.append(&mut refused.needed_by);
            self.failures[*index] = known.to_diagnostic();
        } else {
            self.failures.push(refused.to_diagnostic());
            earlier.push((self.failures.len() - 1, refused));
        }
    }

    /// What needs a version.
    pub(in crate::ops) fn needing(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> BTreeSet<String> {
        let needs = |versions: &WantedVersions| {
            versions.get(addr).is_some_and(|versions| versions.contains(version))
        };
        self.by.iter().filter(|(_, it)| needs(it)).map(|(name, _)| name.clone()).collect()
    }

    fn add(
        &mut self,
        addr: &ProviderAddr,
        versions: Vec<Version>,
        platforms: &PlatformChoice,
        answer: &AvailableVersions,
    ) {
        for version in versions {
            let offer = answer.offer(&version);
            let listed = offer.map(|offer| offer.platforms.as_slice()).unwrap_or_default();
            let wanted: Vec<Platform> = match platforms {
                PlatformChoice::Listed(platforms) => platforms.iter().cloned().collect(),
                PlatformChoice::All => listed.to_vec(),
            };
            if wanted.is_empty() {
                self.failures.push(no_platforms(addr, &version, offer));
            }
            for platform in wanted {
                let unlisted = !listed.is_empty() && !listed.contains(&platform);
                let id = PackageId { addr: addr.clone(), version: version.clone(), platform };
                if unlisted {
                    self.unlisted.insert(id.clone());
                }
                self.packages.insert(id);
            }
        }
    }
}

fn no_platforms(
    addr: &ProviderAddr,
    version: &Version,
    offer: Option<&OfferedVersion>,
) -> Diagnostic {
    let hint = match offer {
        Some(_) => NAME_PLATFORMS_HINT.into(),
        None => hint!("run ", ["versions", addr], " to list the available versions"),
    };
    ExitCode::NotFound.error(format!("no platforms are listed for `{addr}` {version}")).hint(hint)
}
