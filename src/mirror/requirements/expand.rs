//! Expands a pattern into addresses, with the listing of a registry or the names in a mirror.

use std::collections::BTreeSet;

use parking_lot::Mutex;
use tokio::sync::OnceCell;

use provender_foundation::address::{ModuleAddr, PackagePattern, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, shell, warning};
use provender_foundation::task::WaitGuard;
use provender_packages::context::{Clients, MirrorAccess, MirrorLocation, RunContext};
use provender_packages::report::pluralize;
use provender_protocols::registry::{ListingClient, ListingError, ListingRequest};

use crate::catalog::ReservationState;
use crate::store::adopt::MirrorInventory;
use crate::{CatalogId, Entry, EntryId, Mirror, OpenMirrors};

/// Where a command finds the matches of patterns.
#[derive(Clone, Copy)]
pub(crate) enum NameSource<'a> {
    Registries(&'a Clients),
    /// The mirror of `--from` for providers, and the registries for modules.
    SourceMirror {
        providers: &'a StoredNames<'a>,
        modules: &'a Clients,
    },
    /// The mirror that is verified or pruned.
    OwnMirror(&'a StoredNames<'a>),
}

/// The addresses that one pattern matches.
#[derive(Debug, Default)]
pub(crate) struct PatternMatches {
    pub(crate) providers: BTreeSet<ProviderAddr>,
    pub(crate) modules: BTreeSet<ModuleAddr>,
    /// Further matches, which their registry has blocked.
    pub(crate) blocked: Vec<String>,
    /// Further matches, which are part of the tools.
    pub(crate) built_in: Vec<String>,
    /// The errors for a pattern without matches or with an incomplete listing. A run processes the
    /// known matches, and then fails.
    pub(crate) errors: Vec<Diagnostic>,
}

impl NameSource<'_> {
    pub(super) async fn expand(
        self,
        context: &RunContext<'_>,
        pattern: &PackagePattern,
    ) -> PatternMatches {
        match self {
            Self::Registries(clients) => {
                PatternMatches::from_registry(context, clients, pattern).await
            }
            Self::SourceMirror { providers, modules } => {
                let Some(provider_pattern) = pattern.providers() else {
                    return PatternMatches::from_registry(context, modules, pattern).await;
                };

                let mut matches = PatternMatches::from_mirror(providers, &provider_pattern).await;
                if let Err(error) = Box::pin(matches.list_modules(modules, pattern)).await {
                    let hints = context.settings.source_mirror().into_iter().flat_map(module_hints);
                    matches.errors.push(error.with_hints(hints));
                }
                matches.finish(context, pattern, "`provender mirror list` shows what a mirror has")
            }
            Self::OwnMirror(names) => PatternMatches::from_mirror(names, pattern).await,
        }
    }
}

impl PatternMatches {
    /// Lists the pattern's registry, and tells the user how much matches. Modules get the spelling
    /// of the pattern, because a mirror serves only the spelling that it stores.
    pub(crate) async fn from_registry(
        context: &RunContext<'_>,
        clients: &Clients,
        pattern: &PackagePattern,
    ) -> Self {
        let listed = Self::from_former_registry(context, clients, pattern, pattern).await;
        let modules = listed.modules.iter().map(|addr| pattern.respell_module(addr)).collect();
        Self { modules, ..listed }
    }

    /// Like [`Self::from_registry`], if the user has `written` the pattern with another host.
    /// Modules keep the spelling of the listing.
    pub(crate) async fn from_former_registry(
        context: &RunContext<'_>,
        clients: &Clients,
        pattern: &PackagePattern,
        written: &PackagePattern,
    ) -> Self {
        // The user has named this host, so it may be on a private network. Hosts that a third party
        // names may not, or private packages could leak into the mirror (promise 6).
        clients.modules.trust_hosts([pattern.host()]);

        let mut matches = Self::default();
        match listing_client(clients, pattern) {
            Ok(client) => Box::pin(matches.list(client, pattern, written)).await,
            Err(error) => matches.errors.push(error),
        }

        matches.finish(context, pattern, &no_match_hint(pattern, written))
    }

    async fn from_mirror(names: &StoredNames<'_>, pattern: &PackagePattern) -> Self {
        let mut matches = Self::default();
        let ids = names.ids().await.unwrap_or_else(|error| {
            matches.errors.push(listing_error(pattern, error));
            Vec::new()
        });

        for id in ids {
            match id {
                CatalogId::Provider(addr) => matches.add_provider(pattern, addr),
                CatalogId::Module(addr) => matches.add_module(pattern, addr),
                CatalogId::Repository(_) | CatalogId::Archive(_) => {}
            }
        }

        // If the mirror has a module under addresses that differ only in case, prefer the pattern's
        // spelling.
        let stored = &matches.modules;
        let modules = stored
            .iter()
            .map(|addr| stored.get(&pattern.respell_module(addr)).unwrap_or(addr).clone())
            .collect();
        Self { modules, ..matches }
    }

    /// Adds the modules that `pattern` matches in its registry, if the host offers modules.
    async fn list_modules(
        &mut self,
        clients: &Clients,
        pattern: &PackagePattern,
    ) -> Result<(), Diagnostic> {
        let Some(modules) = pattern.modules() else { return Ok(()) };
        clients.modules.trust_hosts([pattern.host()]);

        match self.list_kind(listing_client(clients, pattern)?, &modules).await {
            Ok(()) | Err(ListingError::NotOffered(_)) => {}
            Err(ListingError::Failed(error)) => return Err(listing_error(pattern, error)),
        }

        self.modules = self.modules.iter().map(|addr| pattern.respell_module(addr)).collect();
        Ok(())
    }

    /// Lists each kind of package that `pattern` can match.
    async fn list(
        &mut self,
        client: &ListingClient,
        pattern: &PackagePattern,
        written: &PackagePattern,
    ) {
        let mut listed = None;
        let mut not_offered = None;
        for narrow in [PackagePattern::providers, PackagePattern::modules] {
            let Some(part) = narrow(pattern) else { continue };
            match self.list_kind(client, &part).await {
                Ok(()) => listed = narrow(written).or(Some(part)),
                Err(ListingError::NotOffered(error)) => not_offered = Some(error),
                Err(ListingError::Failed(error)) => self.errors.push(listing_error(pattern, error)),
            }
        }

        // A failed service discovery gives the same error for providers and for modules.
        self.errors.dedup();

        if listed.is_none() && self.errors.is_empty() {
            self.errors.extend(not_offered.map(|error| listing_error(pattern, error)));
        }

        if let Some(narrower) = listed
            && !self.is_empty()
            && let Some(error) = self.errors.pop()
        {
            let hint = format!("to take only the {}s, write `{narrower}`", noun(&narrower));
            self.errors.push(error.hint_first(hint));
        }
    }

    /// Adds the matches from one listing of the registry. `pattern` must match only providers or
    /// only modules.
    async fn list_kind(
        &mut self,
        client: &ListingClient,
        pattern: &PackagePattern,
    ) -> Result<(), ListingError> {
        let host = pattern.host();
        let text = format!("listing the {}s of {host}", noun(pattern));
        let waiting = Mutex::new(WaitGuard::new(&text));
        let on_progress =
            &|count: usize| *waiting.lock() = WaitGuard::new(format!("{text}: {count}"));
        let request = ListingRequest { host, namespace: pattern.namespace(), on_progress };

        if pattern.providers().is_some() {
            let listing = client.providers(request).await?;
            let blocked = listing.blocked.iter().filter(|addr| pattern.matches_provider(addr));
            self.blocked.extend(blocked.map(ToString::to_string));

            for addr in listing.available {
                self.add_provider(pattern, addr);
            }
        } else {
            let listing = client.modules(request).await?;
            let blocked = listing.blocked.iter().filter(|addr| pattern.matches_module(addr));
            self.blocked.extend(blocked.map(ToString::to_string));

            for addr in listing.available {
                self.add_module(pattern, addr);
            }
        }

        Ok(())
    }

    fn add_provider(&mut self, pattern: &PackagePattern, addr: ProviderAddr) {
        if !pattern.matches_provider(&addr) {
            return;
        }

        if is_built_in(&addr) {
            self.built_in.push(addr.to_string());
        } else {
            self.providers.insert(addr);
        }
    }

    fn add_module(&mut self, pattern: &PackagePattern, addr: ModuleAddr) {
        if pattern.matches_module(&addr) {
            self.modules.insert(addr);
        }
    }

    fn is_empty(&self) -> bool {
        self.providers.is_empty()
            && self.modules.is_empty()
            && self.blocked.is_empty()
            && self.built_in.is_empty()
    }

    /// Prints the number of matches, or adds an error with `hint` if there are none.
    fn finish(mut self, context: &RunContext<'_>, pattern: &PackagePattern, hint: &str) -> Self {
        if self.is_empty() && self.errors.is_empty() {
            let message = format!("`{pattern}` matches no {}", noun(pattern));
            self.errors.push(ErrorKind::NotFound.error(message).hint(hint));
        }

        let counts: Vec<_> = [(self.providers.len(), "provider"), (self.modules.len(), "module")]
            .into_iter()
            .filter(|(count, _)| *count > 0)
            .map(|(count, noun)| pluralize(count, noun))
            .collect();
        if !counts.is_empty() {
            context.note(&format!("found {} for `{pattern}`", counts.join(" and ")));
        }

        self
    }
}

/// Warns if `text`, which was parsed as `pattern`, asks for modules that can have no address.
pub(crate) fn warn_if_only_providers(text: &str, pattern: &PackagePattern) {
    if text.contains("**") && pattern.modules().is_none() {
        warning!("`{text}` matches only providers, because no module address can begin like that")
            .hint("for modules, use a host with a dot, such as `127.0.0.1`")
            .warn();
    }
}

/// Fails if the run may not list the pattern's registry.
fn listing_client<'c>(
    clients: &'c Clients,
    pattern: &PackagePattern,
) -> Result<&'c ListingClient, Diagnostic> {
    if pattern.host().is_public_registry() && pattern.namespace().is_none() {
        return Err(ErrorKind::Usage
            .error(format!("`{pattern}` needs a namespace, because a public registry is too large"))
            .hint("name one, as in `hashicorp/*` or `terraform-aws-modules/*/aws`")
            .hint("to store whatever clients request, run `provender serve --pull-through`"));
    }

    clients.listing.as_ref().ok_or_else(|| {
        ErrorKind::Usage
            .error(format!("cannot list the matches of `{pattern}` offline"))
            .hint("remove `--offline`, or name each package")
    })
}

/// Whether `addr` is the built-in `terraform` provider, which the public registries list under its
/// former address (facts/listings 1.3).
fn is_built_in(addr: &ProviderAddr) -> bool {
    addr.hostname().is_public_registry()
        && addr.namespace() == "hashicorp"
        && addr.ty() == "terraform"
}

fn noun(pattern: &PackagePattern) -> &'static str {
    match (pattern.providers(), pattern.modules()) {
        (Some(_), None) => "provider",
        (None, Some(_)) => "module",
        (Some(_), Some(_)) | (None, None) => "package",
    }
}

fn listing_error(pattern: &PackagePattern, error: Diagnostic) -> Diagnostic {
    error.context(format!("cannot list all matches of `{pattern}`"))
}

fn no_match_hint(pattern: &PackagePattern, written: &PackagePattern) -> String {
    let host = pattern.host();
    let check = match pattern.modules() {
        Some(_) => "check the pattern".to_owned(),
        None => format!("check the pattern, or write `{written}/*` for modules"),
    };

    if host.is_public_registry() {
        return check;
    }

    let login = shell::literal("provender login").value(host);
    format!("{check}; if the packages are private and you have no token, run {login}")
}

pub(crate) const COPY_HINT: &str =
    "to copy a whole mirror, run `provender mirror copy --from SOURCE --to DEST`";

/// The hints for a module that cannot be fetched while providers come `from` another mirror.
pub(crate) fn module_hints(from: &MirrorLocation) -> Vec<&'static str> {
    let mut hints =
        vec!["`--from` supplies only providers; to leave out modules, pass `--providers-only`"];
    hints.extend(from.has_file_access().then_some(COPY_HINT));
    hints
}

/// The addresses and versions in a mirror, for expanding patterns. The mirror is listed on first
/// use, because not every user has permission to list it.
pub(crate) struct StoredNames<'a> {
    context: &'a RunContext<'a>,
    location: &'a MirrorLocation,
    listed: OnceCell<(Mirror, MirrorInventory)>,
}

impl<'a> StoredNames<'a> {
    pub(crate) fn new(context: &'a RunContext<'a>, location: &'a MirrorLocation) -> Self {
        Self { context, location, listed: OnceCell::new() }
    }

    /// Lists all catalog ids, including providers that another program has added.
    ///
    /// Fails if any part of the mirror cannot be listed.
    pub(super) async fn ids(&self) -> Result<Vec<CatalogId>, Diagnostic> {
        let (_, inventory) = self.listed().await?;
        Ok(inventory.ids())
    }

    /// The versions that the mirror knows of a provider or module, whatever their status.
    pub(super) async fn versions(&self, id: &CatalogId) -> Result<Vec<EntryId>, Diagnostic> {
        let (mirror, inventory) = self.listed().await?;
        let snapshot = mirror.read(id).await?;
        let scan = mirror.scan_fully(inventory, snapshot.clone()).await?;
        let catalog = scan.map_or(snapshot.catalog, |scan| scan.preview().into());

        let deleted = catalog.reserved_entries(ReservationState::Deleted);
        Ok(catalog.entries().chain(deleted).map(Entry::id).collect())
    }

    async fn listed(&self) -> Result<&(Mirror, MirrorInventory), Diagnostic> {
        self.listed.get_or_try_init(|| Box::pin(self.list())).await
    }

    async fn list(&self) -> Result<(Mirror, MirrorInventory), Diagnostic> {
        let Self { context, location, .. } = *self;
        if !location.has_file_access() {
            return Err(ErrorKind::Usage
                .error(format!("`{location}` is a URL, which cannot be listed"))
                .hint("use the directory or bucket that it serves, or name each package"));
        }

        let http = context.http_client()?;
        let mirrors = OpenMirrors::for_run(context);
        let mirror =
            mirrors.open(location, MirrorAccess::Read, &context.shared.remote, &http).await?;

        let mut inventory = mirror.inventory().await?;
        match inventory.unreadable.pop_first() {
            Some((_, error)) => Err(error),
            None => Ok((mirror, inventory)),
        }
    }
}
