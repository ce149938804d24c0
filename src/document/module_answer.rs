//! The two answers of the module registry protocol: `versions` and `download` (facts/modules 2.2,
//! 2.3).
//!
//! A mirror stores lists of versions as files that only this program writes. A list that other
//! programs might read differently is refused.
//!
//! The answers may be hostile. The reader limits their size, and [`super::go_json`] checks their
//! types. Versions that cannot be parsed are skipped and reported. A location is only text here,
//! and the client decides whether to use it.

use jiff::Timestamp;
use serde_json::{Value, json};

use crate::document::json::{self, JsonDocumentError};
use crate::document::{JsonError, Node};
use crate::version::ModuleVersion;

/// The maximum number of invalid versions that are kept for a warning.
const KEPT_WORDS: usize = 5;

/// The answer to `NAMESPACE/NAME/SYSTEM/versions`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ModuleVersionsAnswer {
    /// In the order of the answer, because the first of several versions with equal precedence is
    /// selected.
    pub versions: Vec<ModuleVersion>,
    /// When OpenTofu's registry found the releases (facts/serving 5.2).
    pub discovered: Vec<(ModuleVersion, Timestamp)>,
    /// The first few versions that cannot be parsed, as received.
    pub unparsable: Vec<String>,
}

impl ModuleVersionsAnswer {
    /// Reads the first JSON value in the answer's body. Only its first module counts. Returns
    /// `None` if it has no modules.
    pub fn parse(body: &[u8]) -> Result<Option<Self>, JsonError> {
        let Some(module) = Node::first(body)?.elements("modules")?.next() else {
            return Ok(None);
        };
        let mut answer = Self::default();
        for entry in module.elements("versions")? {
            let text = entry.text("version")?;
            match text.parse::<ModuleVersion>() {
                Ok(version) => {
                    // The tools do not read it, so an invalid time is not an error.
                    let discovered = entry.time("discovered").unwrap_or_default();
                    answer.discovered.extend(discovered.map(|time| (version.clone(), time)));
                    answer.versions.push(version);
                }
                Err(_) if answer.unparsable.len() < KEPT_WORDS => answer.unparsable.push(text),
                Err(_) => {}
            }
        }
        Ok(Some(answer))
    }

    /// The list of a mirror.
    pub fn of_mirror(mut versions: Vec<ModuleVersion>) -> Self {
        let by_text = |a: &ModuleVersion, b: &ModuleVersion| a.to_string().cmp(&b.to_string());
        versions.sort_by(|a, b| a.total_cmp(b).then_with(|| by_text(a, b)));
        Self { versions, ..Self::default() }
    }

    pub fn parse_own(document: &[u8]) -> Result<Self, JsonDocumentError> {
        let answer = Self::parse(document).ok().flatten().unwrap_or_default();
        json::refuse_other_text(document, &answer.render())?;
        Ok(answer)
    }

    /// The text of a mirror's list.
    pub fn render(&self) -> String {
        let rows = self.versions.iter().map(ToString::to_string);
        let rows: Vec<Value> = rows.map(|it| json!({ "version": it })).collect();
        json!({ "modules": [{ "versions": rows }] }).to_string()
    }
}

/// The body of an answer with status 200 to `VERSION/download`, which only OpenTofu reads.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ModuleDownloadAnswer {
    /// The location of the package, or empty if only the header contains it.
    pub location: String,
    /// `use_registry_credentials`: the location is downloaded directly, using the host's token if
    /// true (facts/modules 2.4).
    pub direct: Option<bool>,
}

impl ModuleDownloadAnswer {
    pub fn parse(body: &[u8]) -> Result<Self, JsonError> {
        let root = Node::first(body)?;
        let direct = match root.member("use_registry_credentials")? {
            Some(node) => {
                let value = node.as_value()?.as_bool();
                Some(value.ok_or_else(|| node.wrong("true or false"))?)
            }
            None => None,
        };
        Ok(Self { location: root.text("location")?, direct })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_first_module_and_the_first_value_count() {
        let body = b"{\"modules\":[{\"versions\":[{\"version\":\"v1.0\"},{\"version\":\"x\"}]},{\"versions\":1}]} trailing";
        let answer = ModuleVersionsAnswer::parse(body).unwrap().unwrap();
        assert_eq!(answer.versions[0].to_string(), "1.0.0");
        assert_eq!(answer.unparsable, ["x"]);
        assert_eq!(ModuleVersionsAnswer::parse(b"{\"modules\":[]}").unwrap(), None);
        assert!(ModuleVersionsAnswer::parse(b"\xef\xbb\xbf{}").is_err());
    }

    #[test]
    fn list_of_a_mirror_means_the_same_to_all_programs() {
        let own = r#"{"modules":[{"versions":[{"version":"1.0.0"}]}]}"#;
        let answer = ModuleVersionsAnswer::parse_own(own.as_bytes()).unwrap();
        assert_eq!(answer.versions.len(), 1);
        for text in [
            own.replace("modules", "Modules"),
            own.replacen('{', r#"{"Modules":[],"#, 1),
            own.replacen('{', r#"{"modules":[],"#, 1),
            format!("{own} {own}"),
            String::new(),
        ] {
            let refused = ModuleVersionsAnswer::parse_own(text.as_bytes());
            assert!(refused.is_err(), "{text}");
        }
    }

    #[test]
    fn the_download_body_may_ask_for_the_direct_way() {
        let parse = |body: &str| ModuleDownloadAnswer::parse(body.as_bytes());
        assert_eq!(parse("{}").unwrap(), ModuleDownloadAnswer::default());
        let direct = parse("{\"location\":\"x\",\"use_registry_credentials\":true}").unwrap();
        assert_eq!((direct.location.as_str(), direct.direct), ("x", Some(true)));
        for body in ["", "<html>", "{\"location\":1}", "{\"use_registry_credentials\":\"x\"}"] {
            assert!(parse(body).is_err(), "{body}");
        }
    }
}
