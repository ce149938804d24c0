//! [`ModuleSourceId`]: a module source without its secrets, as the module lock stores it.

use crate::address::Tool;
use crate::address::module::source::ModuleSource;
use crate::address::module::split_subdir;
use crate::macros::display_field;
use crate::secret::without_credentials;

/// Identifies a module source in files that are committed or shared, where a secret would leak
/// (promise 5).
///
/// It is the normal form without the login and the getters' credentials. Known selectors such as
/// `ref` keep their values. Any other value may be a token or a version, and is `***`. If two
/// sources differ but have the same id, only a download shows whether they have the same package.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct ModuleSourceId(String);

impl ModuleSourceId {
    /// Whether both sources name the same package, in any of its directories.
    pub fn has_same_package(&self, other: &Self) -> bool {
        split_subdir(self.as_str()).package == split_subdir(other.as_str()).package
    }

    /// Whether both sources name the same registry module and directory, but one in the default
    /// registry of Terraform, and the other in that of OpenTofu.
    pub fn is_counterpart_of(&self, other: &Self) -> bool {
        let [Some((host, path)), Some((other_host, other_path))] =
            [self, other].map(|id| id.0.split_once('/'))
        else {
            return false;
        };

        let hosts = Tool::ALL.map(|tool| (tool.default_host(), tool.other().default_host()));
        path == other_path && hosts.contains(&(host, other_host))
    }

    /// The id that a module lock has as the `source` of an entry.
    pub fn from_locked(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// The text for the module lock. It has the syntax of a source.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether a value is masked, so that sources with different packages may have this id.
    pub fn has_unknown_values(&self) -> bool {
        self.0.contains("***")
    }
}

display_field!(ModuleSourceId, 0);

impl ModuleSource {
    /// The source without its secrets, which identifies it in the module lock.
    pub fn id(&self) -> ModuleSourceId {
        ModuleSourceId(match self {
            Self::Remote(module) => without_credentials(&module.to_string()),
            Self::Local(_) | Self::Registry(_) => self.to_string(),
        })
    }

    /// Whether the [id](Self::id) of this source leaves out credentials or masks a value.
    pub fn has_hidden_parts(&self) -> bool {
        self.id().0 != self.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counterpart_differs_only_in_its_default_registry() {
        let id = |text, tool| ModuleSource::parse(text, tool).unwrap().id();
        let of_terraform = id("acme/vpc/aws//a", Tool::Terraform);

        for (text, expected) in [
            ("acme/vpc/aws//a", true),
            ("acme/vpc/aws//b", false),
            ("acme/dns/aws//a", false),
            ("registry.terraform.io/acme/vpc/aws//a", false),
            ("h.example/acme/vpc/aws//a", false),
        ] {
            let of_tofu = id(text, Tool::Tofu);
            assert_eq!(of_terraform.is_counterpart_of(&of_tofu), expected, "{text}");
            assert_eq!(of_tofu.is_counterpart_of(&of_terraform), expected, "{text}");
        }
    }

    #[test]
    fn id_keeps_selectors_and_has_no_secrets() {
        for (text, expected) in [
            ("https://h/a.zip//m?sha=v1", "https://h/a.zip//m?sha=v1"),
            ("https://h/a?at=refs%2Ftags%2Fv1", "https://h/a?at=refs%2Ftags%2Fv1"),
            ("https://h/a.zip?build=7&token=x", "https://h/a.zip?build=***&token=***"),
            ("git::https://u:p@h/a.git?ref=v1", "git::https://h/a.git?ref=v1"),
            ("git::https://u:p@h/a?ref=%40a%2Fb%401", "git::https://h/a?ref=%40a%2Fb%401"),
            ("git::ssh://me@h/a.git?sshkey=AA==&ref=v1", "git::ssh://me@h/a.git?ref=v1"),
            ("s3::https://h/a?aws_access_key_id=i&aws_access_key_secret=s", "s3::https://h/a"),
            ("https://h/a?sshkey=x?ref=secret", "https://h/a?ref=***"),
        ] {
            let source = ModuleSource::parse(text, Tool::Terraform).unwrap();

            assert_eq!(source.id().as_str(), expected);
            assert_eq!(source.has_hidden_parts(), text != expected, "{text}");
        }
    }
}
