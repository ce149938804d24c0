//! [`Requester`]: how a mirror's catalog names the root module or file that has asked for a package.
//!
//! | the checkout is known by | recorded name | label |
//! |---|---|---|
//! | its git remote | `github.com/acme/infra//prod` | the same |
//! | a directory on one machine | `infra#5d41402abc4b2a76//prod` | `infra/prod` |
//! | nothing | `infra/prod` | the same |
//!
//! A name of the last kind may be anybody's, so it is no `Requester`.

use std::fmt;

/// A path in a checkout that can be told from all others. `Display` gives the recorded name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Requester {
    /// The name of the checkout for people, if `checkout_id` is only a digest. It is never compared.
    pub checkout_name: Option<String>,
    pub checkout_id: String,
    /// The path in the checkout, with slashes. It is empty for the checkout itself.
    pub path: String,
}

impl Requester {
    /// Parses a recorded name; `None` if it identifies no checkout.
    pub fn parse(name: &str) -> Option<Self> {
        let (checkout, path) = name.split_once("//")?;
        let (checkout_name, checkout_id) = match checkout.rsplit_once('#') {
            Some((name, id)) => (Some(name.to_owned()), id),
            None => (None, checkout),
        };

        Some(Self { checkout_name, checkout_id: checkout_id.to_owned(), path: path.to_owned() })
    }

    /// Any recorded name, as messages and reports show it.
    pub fn label(name: &str) -> String {
        let Some(Self { checkout_name: Some(checkout), path, .. }) = Self::parse(name) else {
            return name.to_owned();
        };

        if path.is_empty() { checkout } else { format!("{checkout}/{path}") }
    }
}

impl fmt::Display for Requester {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(name) = &self.checkout_name {
            write!(f, "{name}#")?;
        }
        write!(f, "{}//{}", self.checkout_id, self.path)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn label_hides_only_the_digest_of_a_directory() {
        for (name, id, label) in [
            ("git.test/a/b//c/d", Some("git.test/a/b"), "git.test/a/b//c/d"),
            ("c#infra#5d41//a#b", Some("5d41"), "c#infra/a#b"),
            ("work/prod#5d41//", Some("5d41"), "work/prod"),
            ("infra/prod", None, "infra/prod"),
            ("a.test/acme/vpc/aws 1.0.0", None, "a.test/acme/vpc/aws 1.0.0"),
        ] {
            let requester = Requester::parse(name);

            assert_eq!(requester.as_ref().map(|requester| &*requester.checkout_id), id);
            assert!(requester.is_none_or(|requester| requester.to_string() == name), "{name}");
            assert_eq!(Requester::label(name), label);
        }
    }
}
