//! Decides where the links of a README lead.

use std::collections::BTreeSet;

use percent_encoding::percent_decode_str;
use url::Url;

use crate::page::module::contents::README_NAMES;
use crate::page::widgets::query_link;

/// Resolves the links of a README, given its directory in the module.
pub(super) struct ReadmeLinks<'a> {
    pub(super) version: &'a str,
    /// The directory of the README; empty for the module itself.
    pub(super) directory: &'a str,
    /// The directories that have a page, besides the module itself.
    pub(super) submodules: &'a BTreeSet<String>,
}

impl ReadmeLinks<'_> {
    /// The URL for a link to the web, to a fragment, or to a directory with a page. A web URL is
    /// normalized, because a browser would take `https:path` for a relative one.
    pub(super) fn resolve(&self, destination: &str) -> Option<String> {
        if let Some(id) = destination.strip_prefix('#') {
            return Some(format!("#{}", readme_id(id)));
        }

        match Url::parse(destination) {
            Ok(url) => matches!(url.scheme(), "http" | "https").then(|| url.to_string()),
            Err(_) => self.page(destination),
        }
    }

    /// The URL of the documentation page for a relative link to a module directory or its README;
    /// `None` if the link leads to no other page.
    fn page(&self, destination: &str) -> Option<String> {
        let mut base = Url::parse("https://module.invalid/").expect("a valid URL");
        let parts = self.directory.split('/').filter(|part| !part.is_empty());
        base.path_segments_mut().ok()?.pop_if_empty().extend(parts).push("");

        let url = base.join(destination).ok().filter(|url| url.origin() == base.origin())?;
        let path = percent_decode_str(url.path()).decode_utf8().ok()?;
        let (parent, name) = path.rsplit_once('/')?;
        let is_readme = README_NAMES.iter().any(|readme| readme.eq_ignore_ascii_case(name));
        let directory = if is_readme { parent } else { &path }.trim_matches('/');

        let has_page = directory.is_empty() || self.submodules.contains(directory);
        if !has_page || directory == self.directory {
            return None;
        }

        let link = query_link(&[("version", self.version), ("submodule", directory)]);
        Some(match url.fragment() {
            Some(fragment) => format!("{link}#{}", readme_id(fragment)),
            None => link,
        })
    }
}

/// The id that an `id` of a README has on the page, where `list` is that of the versions. GitHub adds
/// `user-content-` to each id, and some links repeat that.
pub(super) fn readme_id(id: &str) -> &str {
    match id.strip_prefix("user-content-").unwrap_or(id) {
        "list" => "list-1",
        id => id,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn relative_link_leads_only_to_a_page_of_the_module() {
        let submodules = BTreeSet::from(["modules/a".to_owned(), "modules/b".to_owned()]);

        for (directory, destination, expected) in [
            ("", "modules/a", Some("?version=1.0.0&submodule=modules%2Fa")),
            ("", "./modules/a/readme.md#usage", Some("?version=1.0.0&submodule=modules%2Fa#usage")),
            ("modules/a", "../b/", Some("?version=1.0.0&submodule=modules%2Fb")),
            ("modules/a", "/modules/b", Some("?version=1.0.0&submodule=modules%2Fb")),
            ("modules/a", "../../README.md", Some("?version=1.0.0")),
            ("", "modules/a/main.tf", None),
            ("", "examples/a", None),
            ("", "../../issues", None),
            ("", "//other.test/modules/a", None),
        ] {
            let links = ReadmeLinks { version: "1.0.0", directory, submodules: &submodules };
            assert_eq!(links.resolve(destination).as_deref(), expected, "{destination}");
        }
    }
}
