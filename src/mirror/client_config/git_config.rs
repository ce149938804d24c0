//! The git configuration for a mirror, which redirects repository URLs to it (facts/modules 6.3).

use crate::mirror::client_config::config::ClientConfig;
use crate::mirror::client_config::quote::quote_with;

/// Renders the file. Git replaces the longest matching prefix of a URL, so each repository has its
/// own entry. If the URL is longer than the prefix, git appends the rest to the mirror's URL.
/// Because that ends with `/`, the result is a path inside the repository, where no other one can
/// be. Thus `HOST/network` never leads to the repository of `HOST/net`.
pub(super) fn render(far: &ClientConfig) -> String {
    let mut text = "# Git configuration for this mirror, written by `provender mirror`.\n# Include it: git config --global --add include.path FILE\n".to_owned();
    if let Some(ca_file) = &far.settings.ca_file {
        let url = quoted(far.settings.url.as_str());
        text.extend([format!("\n[http {url}]\n\tsslCAInfo = {}\n", quoted(ca_file))]);
    }
    for repository in &far.repositories {
        let parts = ["git"].into_iter();
        let parts = parts.chain(repository.path.iter().map(String::as_str));
        let url = far.url_for(parts.chain([""]));
        text.extend([format!("\n[url {}]\n", quoted(url.as_str()))]);
        for url in &repository.urls {
            text.extend([format!("\tinsteadOf = {}\n", quoted(url))]);
        }
    }
    text
}

/// A value in a git configuration.
fn quoted(text: &str) -> String {
    quote_with(text, "$")
}
