//! Quotes text for the languages of the settings.

/// Puts `text` in double quotes. Quotes and backslashes are escaped with a backslash, each `$` is
/// replaced with `dollar`, and control characters such as line breaks are removed.
pub(super) fn quote_with(text: &str, dollar: &str) -> String {
    let mut quoted = String::from("\"");
    for c in text.chars() {
        match c {
            '"' | '\\' => quoted.extend(['\\', c]),
            '$' => quoted.push_str(dollar),
            c if c.is_control() => {}
            c => quoted.push(c),
        }
    }
    quoted + "\""
}

pub(super) fn shell_quote(text: &str) -> String {
    format!("'{}'", text.replace('\'', "'\\''"))
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use crate::address::Tool;
    use crate::hcl::v1;
    use crate::mirror::client_config::config::{
        ArchiveResponse, ArchiveServer, ClientConfig, ClientSettings, MirroredRepository,
    };

    /// Ends a string, a line and a block, and begins a variable.
    const EVIL: &str = "x\"\n}\n$evil \\";

    fn far() -> ClientConfig {
        let url = "https://m.example/";
        ClientConfig {
            bucket: None,
            tools: Tool::ALL.to_vec(),
            settings: ClientSettings::new(url, Some("x\"$evil".to_owned())).unwrap(),
            has_providers: true,
            signed: BTreeSet::from([EVIL.to_owned()]),
            registries: BTreeMap::from([(EVIL.to_owned(), None)]),
            repositories: vec![MirroredRepository {
                path: vec![EVIL.to_owned()],
                urls: vec![EVIL.to_owned()],
            }],
            servers: BTreeMap::from([(
                ArchiveServer { host: EVIL.to_owned(), port: 443, has_tls: true },
                BTreeMap::from([(EVIL.to_owned(), ArchiveResponse::Redirect(EVIL.to_owned()))]),
            )]),
            locations: Vec::new(),
        }
    }

    #[test]
    fn nginx_starts_whatever_the_urls_of_archives() {
        let host = format!("{}.example", "a".repeat(80));
        let server = ArchiveServer { host: host.clone(), port: 443, has_tls: true };
        let file = || ArchiveResponse::File("archives/x".to_owned());
        let paths = ["/a$b".to_owned(), "/a?b".to_owned(), "/x".repeat(3000)];
        let responses = paths.into_iter().map(|path| (path, file()));
        let far =
            ClientConfig { servers: BTreeMap::from([(server, responses.collect())]), ..far() };
        let nginx = far.nginx();
        assert!(nginx.contains("server_name \"~^aaa"), "{nginx}");
        assert!(nginx.contains("location = \"/a$b\"") && nginx.contains("location = \"/a?b\""));
        assert!(nginx.contains("if ($args ~ terraform-get=) { return 404; } alias"));
        assert!(nginx.lines().all(|line| line.len() < 4096));
    }

    #[test]
    fn text_that_ends_a_string_begins_no_setting_of_its_own() {
        let far = far();
        let git = far.git_config().unwrap();
        let expected = "\tinsteadOf = \"x\\\"}$evil \\\\\"";
        assert!(git.lines().any(|line| line == expected), "{git}");
        let nginx = far.nginx();
        let expected = "    server_name \"x\\\"}%24evil \\\\\";";
        assert!(nginx.lines().any(|line| line == expected), "{nginx}");
        let (cli, registries) = (far.cli_config(), far.registry_config().unwrap());
        let expected = "host \"x\\\"}\\u0024evil \\\\\" {";
        for text in [&cli, &registries] {
            assert!(text.lines().any(|line| line == expected), "{text}");
            assert!(v1::parse(text.as_bytes()).is_ok(), "{text}");
        }
        for text in [&git, &nginx, &cli, &registries] {
            assert!(!text.lines().any(|line| line.starts_with("$evil")), "{text}");
        }
    }
}
