//! Decodes `oci_credentials` and `oci_default_credentials` blocks from the HCL 1 tree
//! (facts/providers 10.9).
//!
//! As in `tofu`, a mistake drops only the block or the argument that it is in.

use std::path::Path;

use url::Url;

use provender_foundation::diagnostic::Position;
use provender_foundation::secret::Secret;

use crate::cli_config::decode::{
    BlockArguments, IgnoredSetting, LabelledBlock, labelled_blocks, objects,
};
use crate::cli_config::file_settings::Reader;
use crate::cli_config::setting::{
    OciAuthMethod, OciBlock, OciCredentials, OciDefaults, OciSettings,
};
use crate::cli_config::warning::CliConfigWarning;
use crate::hcl1::{Dialect, Item};

const CREDENTIALS: &str = "oci_credentials";
const DEFAULTS: &str = "oci_default_credentials";
const HELPER: &str = "docker_credentials_helper";
const FILES: &str = "docker_style_config_files";

impl OciBlock {
    /// Adds the block to the merged `settings`. Returns a warning if an earlier block wins.
    pub(super) fn add_to(self, settings: &mut OciSettings) -> Option<CliConfigWarning> {
        match self {
            Self::Credentials(label, block) => {
                if settings.credentials.contains_key(&label) {
                    let reason = format!("an earlier block is also for `{label}`");
                    return Some(CliConfigWarning::at(
                        block.location,
                        ignored(CREDENTIALS, reason),
                    ));
                }
                settings.credentials.insert(label, block);
            }
            Self::Defaults(block) => {
                if settings.defaults.is_some() {
                    let reason = "only one block is allowed across all files";
                    return Some(CliConfigWarning::at(block.location, ignored(DEFAULTS, reason)));
                }
                settings.defaults = Some(block);
            }
        }
        None
    }
}

impl Reader<'_> {
    /// Reads one `oci_credentials` block, or in JSON several.
    pub(super) fn read_oci_credentials(&mut self, item: &Item) {
        if self.syntax == Dialect::Native && (item.assigned || item.keys.len() != 2) {
            let reason = "expected a block with one label, e.g. `registry.example.com`";
            return self.warn(item.position(), ignored(CREDENTIALS, reason));
        }

        match labelled_blocks(CREDENTIALS, item) {
            Ok(blocks) => blocks.iter().for_each(|block| self.read_oci_credentials_block(block)),
            Err(error) => self.warn(error.position, ignored(CREDENTIALS, error.message)),
        }
    }

    fn read_oci_credentials_block(&mut self, block: &LabelledBlock<'_>) {
        let arguments = BlockArguments { block: CREDENTIALS, body: block.body };
        match read_auth(block.label, &arguments) {
            Ok(auth) => {
                let credentials = OciCredentials { auth, location: self.location(block.position) };
                self.settings.oci.push(OciBlock::Credentials(block.label.to_owned(), credentials));
            }
            Err(problem) => self.warn(block.position, problem),
        }
    }

    pub(super) fn read_oci_defaults(&mut self, item: &Item) {
        if self.syntax == Dialect::Native && (item.assigned || item.keys.len() != 1) {
            let reason = "expected a block without a label";
            return self.warn(item.position(), ignored(DEFAULTS, reason));
        }

        let bodies = match objects(&item.value, &format!("`{DEFAULTS}`")) {
            Ok(bodies) => bodies,
            Err(error) => return self.warn(error.position, ignored(DEFAULTS, error.message)),
        };

        for body in bodies {
            let arguments = BlockArguments { block: DEFAULTS, body };
            match self.read_oci_defaults_block(item.position(), &arguments) {
                Ok(defaults) => self.settings.oci.push(OciBlock::Defaults(defaults)),
                Err(problem) => self.warn(item.position(), problem),
            }
        }
    }

    /// Reads where to look for ambient credentials.
    fn read_oci_defaults_block(
        &mut self,
        position: Position,
        arguments: &BlockArguments<'_>,
    ) -> Result<OciDefaults, IgnoredSetting> {
        let discovers_ambient = arguments.boolean("discover_ambient_credentials")?.unwrap_or(true);
        let directory = self.file.parent().unwrap_or(Path::new(""));
        let files =
            arguments.strings(FILES)?.into_iter().map(|file| directory.join(file)).collect();
        let is_listed = arguments.value(FILES).is_some();
        let helper = arguments.any_string(HELPER)?.map(str::to_owned);

        if is_listed && !discovers_ambient {
            let reason = "`discover_ambient_credentials` is `false`";
            self.warn(position, ignored(FILES, reason));
        }
        if helper.as_deref().is_some_and(|name| !is_safe_helper_name(name)) {
            self.warn(position, ignored(HELPER, invalid_helper_message()));
        }

        Ok(OciDefaults {
            files: match (discovers_ambient, is_listed) {
                (false, _) => Some(Vec::new()),
                (true, true) => Some(files),
                (true, false) => None,
            },
            helper: helper.filter(|name| is_safe_helper_name(name)),
            location: self.location(position),
        })
    }
}

fn read_auth(label: &str, arguments: &BlockArguments<'_>) -> Result<OciAuthMethod, IgnoredSetting> {
    if !is_valid_label(label) {
        let reason = "the label must be a registry or repository, e.g. `registry.example.com/team`";
        return Err(ignored(CREDENTIALS, reason));
    }

    let password = (arguments.non_empty_string("username")?, arguments.any_string("password")?);
    let tokens =
        (arguments.non_empty_string("access_token")?, arguments.any_string("refresh_token")?);

    match (password, tokens, arguments.any_string(HELPER)?) {
        ((Some(username), Some(password)), (None, None), None) => Ok(OciAuthMethod::Password {
            username: username.to_owned(),
            password: Secret::new(password),
        }),
        ((None, None), (Some(access), Some(refresh)), None) => {
            Ok(OciAuthMethod::Tokens { access: Secret::new(access), refresh: Secret::new(refresh) })
        }
        ((None, None), (None, None), Some(name)) if !is_safe_helper_name(name) => {
            Err(ignored(CREDENTIALS, invalid_helper_message()))
        }
        ((None, None), (None, None), Some(_)) if label.contains('/') => {
            let reason = format!("`{HELPER}` works only for a whole registry, without a path");
            Err(ignored(CREDENTIALS, reason))
        }
        ((None, None), (None, None), Some(name)) => Ok(OciAuthMethod::Helper(name.to_owned())),
        _ => Err(ignored(
            CREDENTIALS,
            format!(
                "expected either `username` and `password`, or `access_token` and `refresh_token`, or `{HELPER}`"
            ),
        )),
    }
}

/// Whether the label is `DOMAIN` or `DOMAIN/PATH`. Names that no repository can have may pass.
fn is_valid_label(label: &str) -> bool {
    let (domain, path) = label.split_once('/').unwrap_or((label, "any"));
    let is_domain = !domain.contains(['@', '?', '#', '\\'])
        && !domain.ends_with(':')
        && Url::parse(&format!("https://{domain}")).is_ok();

    let is_name_part = |part: &str| {
        !part.is_empty()
            && part.bytes().all(|byte| {
                byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"._-".contains(&byte)
            })
    };
    is_domain && path.split('/').all(is_name_part)
}

fn invalid_helper_message() -> String {
    format!("`{HELPER}` must be the NAME of a program `docker-credential-NAME`")
}

fn ignored(name: &str, reason: impl Into<String>) -> IgnoredSetting {
    IgnoredSetting { name: name.to_owned(), reason: reason.into() }
}

/// Whether `docker-credential-NAME` can be a program in `PATH`.
pub fn is_safe_helper_name(name: &str) -> bool {
    !name.is_empty() && !name.contains(['/', '\\'])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli_config::load::CliConfig;
    use provender_foundation::address::Tool;

    fn load(text: &str) -> CliConfig {
        crate::cli_config::load::tests::load(Tool::Terraform, text)
    }

    #[test]
    fn each_block_needs_exactly_one_auth_method() {
        let user = "username = \"u\"\n";
        let password = "password = \"hunter2\"\n";
        let access = "access_token = \"hunter2\"\n";
        let refresh = "refresh_token = \"hunter2\"\n";
        let helper = "docker_credentials_helper = \"pass\"\n";
        let path = "docker_credentials_helper = \"../pass\"\n";

        for (label, arguments, problem) in [
            ("x.example", vec![user, password], None),
            ("x.example:5000/a/b-c", vec![user, password], None),
            ("localhost", vec![access, refresh], None),
            ("x.example", vec![helper], None),
            ("x.example/a", vec![helper], Some("whole registry")),
            ("x.example", vec![path], Some("`docker-credential-NAME`")),
            ("x.example", vec![user], Some("expected either")),
            ("x.example", vec!["username = \"\"\n", password], Some("expected either")),
            ("x.example", vec![access], Some("expected either")),
            ("x.example", vec![user, password, access], Some("expected either")),
            ("x.example", vec![], Some("expected either")),
            ("x.example", vec!["username = [1]\n"], Some("`username` must be a string")),
            ("https://x.example/a", vec![user, password], Some("the label")),
            ("x.example/a:1.0", vec![user, password], Some("the label")),
            ("x.example/", vec![user, password], Some("the label")),
            ("", vec![user, password], Some("the label")),
        ] {
            let config = load(&format!("{CREDENTIALS} \"{label}\" {{\n{}}}\n", arguments.concat()));
            let warnings = config.warnings.iter().map(ToString::to_string).collect::<String>();
            assert_eq!(config.oci.credentials.contains_key(label), problem.is_none(), "{warnings}");
            assert!(warnings.contains(problem.unwrap_or_default()), "{label}: {warnings}");
            assert_eq!(warnings.is_empty(), problem.is_none(), "{warnings}");
            assert!(!format!("{warnings} {config:?}").contains("hunter2"));
        }
    }

    #[test]
    fn credentials_accept_json_and_warn_about_invalid_notations() {
        let login = r#"{"username": "u", "password": "p"}"#;
        for (text, count) in [
            (
                format!(r#"{{"oci_credentials": {{"a.example": {login}, "b.example": {login}}}}}"#),
                2,
            ),
            (format!(r#"{{"oci_credentials": [{{"a.example": [{login}]}}]}}"#), 1),
            (r#"{"oci_credentials": "x"}"#.to_owned(), 0),
            ("oci_credentials {\n}\n".to_owned(), 0),
            ("oci_credentials = {\n}\n".to_owned(), 0),
            ("oci_credentials \"a\" \"b\" {\n}\n".to_owned(), 0),
        ] {
            let config = load(&text);
            assert_eq!(config.oci.credentials.len(), count, "{text}");
            assert_eq!(config.warnings.is_empty(), count > 0, "{text}: {:?}", config.warnings);
        }
    }

    #[test]
    fn the_first_of_equal_blocks_is_used() {
        let login = |user: &str| {
            format!("{CREDENTIALS} \"x\" {{\n  username = \"{user}\"\n  password = \"\"\n}}\n")
        };

        let config =
            load(&format!("{}{}{DEFAULTS} {{\n}}\n{DEFAULTS} {{\n}}\n", login("a"), login("b")));

        let access = &config.oci.credentials["x"].auth;
        assert!(matches!(access, OciAuthMethod::Password { username, .. } if username == "a"));
        assert_eq!(config.oci.defaults.unwrap().location.position.line, 9);
        let lines = config.warnings.iter().map(|warning| warning.position.unwrap().line);
        assert_eq!(lines.collect::<Vec<_>>(), [5, 11]);
    }

    #[test]
    fn ambient_credentials_discovery_is_configurable() {
        let off = "discover_ambient_credentials = false";
        let list = "docker_style_config_files";
        for (arguments, files, helper, warnings) in [
            (String::new(), None, None, 0),
            (off.to_owned(), Some(vec![]), None, 0),
            (format!("{list} = []"), Some(vec![]), None, 0),
            (format!("{list} = [\"a/b\", \"/c\"]"), Some(vec!["a/b", "/c"]), None, 0),
            (format!("{off}\n{list} = [\"a\"]"), Some(vec![]), None, 1),
            ("docker_credentials_helper = \"pass\"".to_owned(), None, Some("pass"), 0),
            (format!("{off}\ndocker_credentials_helper = \"a/b\""), Some(vec![]), None, 1),
        ] {
            let config = load(&format!("{DEFAULTS} {{\n{arguments}\n}}\n"));
            let defaults = config.oci.defaults.unwrap();
            let directory = defaults.location.file.parent().unwrap();
            let files = files.map(|files| files.iter().map(|file| directory.join(file)).collect());

            assert_eq!(defaults.files, files, "{arguments}");
            assert_eq!(defaults.helper.as_deref(), helper, "{arguments}");
            assert_eq!(config.warnings.len(), warnings, "{arguments}");
        }

        let config = load(&format!("{DEFAULTS} {{\n  {list} = \"a\"\n}}\n"));
        assert_eq!((config.oci.defaults, config.warnings.len()), (None, 1));
    }
}
