//! Tells the access rules who has named a host, which decides what its requests may use (promise 6).

use std::collections::BTreeSet;

use url::Url;

use provender_configuration::UnresolvedCall;
use provender_foundation::address::{Hostname, ModuleSource, SourceAuthor};

use crate::module::resolve::resolver::ModuleResolver;

impl ModuleResolver {
    /// Marks registry hosts as named by the user. Other hosts get less access, so that a third
    /// party cannot have private packages mirrored (promise 6).
    pub fn trust_hosts<'h>(&self, hosts: impl IntoIterator<Item = &'h Hostname>) {
        if let Some(http) = &self.downloader.http {
            let urls = hosts.into_iter().map(|host| host.url("/"));
            urls.for_each(|url| http.access_rules().add_user_origin(&url));
        }
    }

    /// Marks the hosts of registries as named by third-party modules.
    pub fn register_third_party_hosts(&self, hosts: &BTreeSet<Hostname>) {
        if let Some(http) = &self.downloader.http {
            let urls = hosts.iter().map(|host| host.url("/"));
            urls.for_each(|url| http.access_rules().add_third_party_registry(&url));
        }
    }

    /// Records in the access rules whether the user or a third party named the host of a call.
    pub fn register_call_host(&self, call: &UnresolvedCall) {
        let url = match &call.source {
            ModuleSource::Registry(module) => Some(module.addr.hostname().url("/")),
            ModuleSource::Remote(module) => Url::parse(module.url()).ok(),
            ModuleSource::Local(_) => None,
        };
        match (&self.downloader.http, url) {
            (Some(http), Some(url)) if call.origin == SourceAuthor::FirstParty => {
                http.access_rules().add_user_origin(&url);
            }
            (Some(http), Some(url)) => http.access_rules().add_third_party_registry(&url),
            (None, _) | (_, None) => {}
        }
    }
}
