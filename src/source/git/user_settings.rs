//! The user's git settings, as far as they change addresses or hand out credentials.

use url::Url;

use super::command::{GitProgram, Input, Reach, Workspace, secret_in_name};
use super::git_access::{ALIAS, is_web};
use super::proxy::scheme_and_rest;
use super::source::{GitSource, without_login};
use crate::failure::ExitCode;
use crate::http::place_of;
use crate::source::ModuleFetchError;

/// The output of `git config --null --list`. It can contain passwords.
pub(super) struct UserSettings(pub(super) String);

/// The result of a setting `url.*.insteadOf`. It can contain a password.
pub(super) struct Replacement {
    pub(super) address: String,
    /// Whether the setting names the server. One such as `url.https://.insteadOf` leaves it to the
    /// author of the address.
    pub(super) names_server: bool,
    /// Whether it leaves the author of the address to name any directory, as `url.file://.insteadOf` does.
    pub(super) opens_disk: bool,
}

impl GitProgram {
    /// The source as git should see it, and the settings that git will have when it clones that.
    ///
    /// The address gets its user name back if an `insteadOf` starts with it, as in `https://ORG@dev.azure.com/`.
    pub(super) async fn with_settings(
        &self,
        source: GitSource,
    ) -> Result<(GitSource, UserSettings), ModuleFetchError> {
        let settings = self.settings_for(&source).await?;
        if let Some(named) = source.with_user_in_address().filter(|it| settings.replaces_user(it)) {
            // Other settings may apply to that address.
            let settings = self.settings_for(&named).await?;
            if settings.replaces_user(&named) {
                return Ok((named, settings));
            }
        }
        Ok((source, settings))
    }

    async fn settings_for(&self, source: &GitSource) -> Result<UserSettings, ModuleFetchError> {
        let workspace = self.workspace(None).await?;
        let settings = workspace.settings(source).await?;
        if !settings.entries().any(|(key, _)| key.starts_with("includeif.")) {
            return Ok(settings);
        }
        // Most conditions are only met in a repository.
        workspace.git(Reach::Local, &["init", "--quiet", "--template="], Input::Nothing).await?;
        workspace.settings(source).await
    }
}

impl Workspace {
    /// The settings for a clone of `source`. Some may depend on its address.
    pub(super) async fn settings(
        &self,
        source: &GitSource,
    ) -> Result<UserSettings, ModuleFetchError> {
        let remotes = [source.address(), ALIAS].map(|url| format!("remote.origin.url={url}"));
        // A trace or a wrapper may print first. That then spoils an origin, and not the name of a setting.
        let list =
            ["-c", &remotes[0], "-c", &remotes[1], "config", "--null", "--show-origin", "--list"];
        let listed = self.git(Reach::Local, &list, Input::Nothing);
        let settings = UserSettings(String::from_utf8_lossy(&listed.await?).into_owned());
        // Without the settings, nothing keeps logins for any host from the servers of others.
        if !settings.entries().any(|entry| entry == ("remote.origin.url", ALIAS)) {
            let error = ExitCode::Local.error("cannot read the output of `git config --list`");
            return Err(error
                .hint("if `git` is a script, make it pass on all output unchanged")
                .into());
        }
        Ok(settings)
    }
}

const PART_OF_NAME: ModuleFetchError = ModuleFetchError::BadGitSource {
    what: "one of your `url.*.insteadOf` settings matches only part of a name in its URL; end that setting with `/`",
};

impl UserSettings {
    fn entries(&self) -> impl DoubleEndedIterator<Item = (&str, &str)> {
        self.0.split('\0').filter_map(|entry| entry.split_once('\n'))
    }

    pub(super) fn value(&self, key: &str) -> Option<&str> {
        self.entries().rfind(|(name, _)| *name == key).map(|(_, it)| it).filter(|it| !it.is_empty())
    }

    /// Whether git may send some credentials to any server that asks.
    pub(super) fn have_login_for_any_host(&self) -> bool {
        self.entries().any(|(key, value)| match for_any_host(key) {
            // A line break can start another header.
            Some(("http", name)) => {
                value.contains(['\n', '\r']) || (!value.is_empty() && !is_about_connection(name))
            }
            // CI jobs often have a line of shell that prints the password.
            Some(("credential", "helper")) => {
                ["password=", "credential=", "url="].iter().any(|it| value.contains(it))
            }
            Some(_) | None => false,
        })
    }

    /// Whether an `insteadOf` has a user name that may be a token, and no password.
    pub(super) fn have_token_as_user(&self) -> bool {
        let bases = self.entries().filter_map(|(key, _)| base_of(key));
        let mut logins =
            bases.filter_map(|base| Some(base.split_once("://")?.1.rsplit_once('@')?.0));
        logins.any(|login| match login.split_once(':') {
            Some((user, password)) => password.is_empty() && secret_in_name(user).is_some(),
            None => secret_in_name(login).is_some(),
        })
    }

    /// The URLs of all settings `http.URL.NAME`. `name` is in lower case.
    pub(super) fn urls_with(&self, name: &str) -> impl Iterator<Item = &str> {
        // A setting without a value has no line break.
        let keys = self.0.split('\0').filter_map(|entry| entry.split('\n').next());
        keys.filter_map(move |key| key.strip_prefix("http.")?.strip_suffix(name)?.strip_suffix('.'))
    }

    /// Fails if a setting for a web address takes precedence over the one that keeps git from going there.
    pub(super) fn refuse_gaps_in_fence(&self) -> Result<(), ModuleFetchError> {
        if !self.urls_with("noepsv").any(is_web) {
            return Ok(());
        }
        let error = "your git setting `http.URL.noEPSV` would let any server send git to that URL";
        Err(ExitCode::Local
            .error(error)
            .hint("remove it; the setting is only meant for FTP")
            .into())
    }

    /// Fails if git would prefer the URL of a remote to `address`. It would fetch another repository, or pass a login on as an
    /// argument.
    pub(super) fn refuse_other_remotes(&self, address: &str) -> Result<(), ModuleFetchError> {
        let count = |name: &str| {
            let key = format!("remote.{name}.url");
            self.entries().filter(|it| it.0 == key).count()
        };
        // Two are ours, see `Workspace::settings`.
        if count("origin") <= 2 && count(address) == 0 {
            return Ok(());
        }
        let error =
            "a global git setting `remote.NAME.url` would replace the address of the repository";
        let hint = "remove it, e.g. with `git config --global --unset-all remote.origin.url`";
        Err(ExitCode::Local.error(error).hint(hint).into())
    }

    /// Fails if git would take a part of a proxy's password for its host, and print that.
    pub(super) fn refuse_unclear_proxies(&self) -> Result<(), ModuleFetchError> {
        let is_proxy = |key: &str| {
            let is_of_http = key.starts_with("http.") && key.rsplit('.').next() == Some("proxy");
            is_of_http || key == "remote.origin.proxy"
        };
        let proxies = self.entries().filter(|(key, _)| is_proxy(key));
        let mut logins =
            proxies.filter_map(|(_, it)| Some(scheme_and_rest(it).1.rsplit_once('@')?.0));
        if !logins.any(|login| login.contains(['@', '/', '?', '#'])) {
            return Ok(());
        }
        let error = "git cannot read the login in one of your proxy settings, such as `http.proxy`";
        let hint = "in the login, write `@` as `%40`, `/` as `%2F`, `?` as `%3F` and `#` as `%23`";
        Err(ExitCode::Local.error(error).hint(hint).into())
    }

    /// The settings `url.BASE.insteadOf` that match an address: the base, the prefix and the rest of the address.
    fn matches<'a>(
        &'a self,
        address: &'a str,
    ) -> impl DoubleEndedIterator<Item = (&'a str, &'a str, &'a str)> {
        self.entries().filter_map(|(key, prefix)| {
            Some((base_of(key)?, prefix, address.strip_prefix(prefix)?))
        })
    }

    /// Whether an `insteadOf` replaces the user name in the address.
    fn replaces_user(&self, source: &GitSource) -> bool {
        self.matches(source.address()).any(|(_, prefix, _)| prefix.contains('@'))
    }

    /// Applies the first of the longest settings `url.*.insteadOf` that match, as git does.
    ///
    /// Git compares plain text, so a setting for `https://git.example` would also apply to
    /// `https://git.example.evil.example`, including its credentials. Such an address is refused.
    pub(super) fn replace(&self, address: &str) -> Result<Option<Replacement>, ModuleFetchError> {
        let longest = self.matches(address).rev().max_by_key(|(_, prefix, _)| prefix.len());
        let Some((base, prefix, rest)) = longest else {
            return Ok(None);
        };
        let ends_name = rest.is_empty() || rest == ".git" || rest.starts_with(['/', ':']);
        if !ends_name && !prefix.ends_with(['/', ':', '@']) {
            return Err(PART_OF_NAME);
        }
        // This form names the program that git would use for the URL anyway.
        let url = base.strip_prefix("https::").or_else(|| base.strip_prefix("http::"));
        let base = url.filter(|url| url.starts_with("http")).unwrap_or(base);
        // For git, a backslash can be part of a login. For a URL parser, it ends the host.
        let has_no_users = ["git://", "file://"].iter().any(|it| base.starts_with(it));
        let is_secret = |end: &usize| is_web(base) || has_no_users || has_password(&base[..*end]);
        let login = base.rfind('@').filter(is_secret);
        let (login, after) = base.split_at(login.unwrap_or(0));
        let base = login.replace('\\', "%5C") + after;
        let address = format!("{base}{rest}");
        if !login.is_empty() {
            // Git would pass a login that cannot be taken out of the address as an argument.
            without_login(&address)?;
        }
        let host = |text: &str| Some(Url::parse(text).ok()?.host()?.to_owned());
        if host(&base).is_some_and(|named| Some(named) != host(&address)) {
            return Err(PART_OF_NAME);
        }
        let server = |text: &str| place_of(&Url::parse(text).ok()?);
        let names_server = server(&base) == server(&address);
        let is_file_url = address.to_ascii_lowercase().starts_with("file://");
        // Git ignores the host of such a URL.
        let dir = if is_file_url { base.splitn(4, '/').nth(3) } else { Some(&*base) };
        let opens_disk = dir.unwrap_or_default().chars().all(|c| c == '/');
        Ok(Some(Replacement { address, names_server, opens_disk }))
    }
}

/// The base in the name of a setting `url.BASE.insteadOf`.
fn base_of(key: &str) -> Option<&str> {
    key.strip_prefix("url.")?.strip_suffix(".insteadof")
}

/// Whether a setting `http.NAME` is known to send no login. Git keeps adding settings, so all others count as logins.
fn is_about_connection(name: &str) -> bool {
    const STARTS: [&str; 24] = [
        "curloptresolve",
        "emptyauth",
        "followredirects",
        "keepalive",
        "lowspeed",
        "max",
        "minsessions",
        "noepsv",
        "pinnedpubkey",
        "postbuffer",
        "proactiveauth",
        "proxy",
        "receivepack",
        "retry",
        "schannel",
        "sslbackend",
        "sslca",
        "sslcipherlist",
        "ssltry",
        "sslverify",
        "sslversion",
        "uploadpack",
        "useragent",
        "version",
    ];
    STARTS.iter().any(|start| name.starts_with(start))
}

/// Whether the start of an address, up to its `@`, ends with a password.
fn has_password(start: &str) -> bool {
    let url = start.split_once("::").map_or(start, |(_, url)| url);
    url.split_once("://").map_or(url, |(_, login)| login).contains(':')
}

/// The section and name of a setting, unless a URL between them limits it to some hosts.
fn for_any_host(key: &str) -> Option<(&str, &str)> {
    let (section, rest) = key.split_once('.')?;
    let (url, name) = rest.rsplit_once('.').unwrap_or(("", rest));
    let authority = url.split_once("://").map_or(url, |(_, rest)| rest).split('/').next()?;
    let host = authority.rsplit('@').next()?.split(':').next()?;
    // Anyone can get a name that matches `*.com`, or an address that matches `*.*.*.17`.
    let domain = host.rsplit_once('*').map(|(_, domain)| domain.trim_matches('.'));
    let is_of_one_owner =
        |it: &str| it.contains('.') && it.contains(|c: char| c.is_ascii_alphabetic());
    let is_limited = domain.map_or(!host.is_empty(), is_of_one_owner);
    (!is_limited).then_some((section, name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn setting_that_would_open_the_fence_is_refused() {
        for (entry, is_refused) in [
            ("http.https://inner.example/.noepsv\nfalse", true),
            ("http.HTTP://*.example.noepsv", true),
            ("http.ftp://inner.example/.noepsv\ntrue", false),
            ("http.noepsv\ntrue", false),
        ] {
            let settings = UserSettings(format!("file:config\0{entry}\0"));
            assert_eq!(settings.refuse_gaps_in_fence().is_err(), is_refused, "{entry}");
        }
    }

    #[test]
    fn proxy_whose_password_git_would_print_is_refused() {
        for (entry, is_refused) in [
            ("http.proxy\nhttp://u:a@b@h:1", true),
            ("http.https://git.example/.proxy\nu:a/b@h:1", true),
            ("remote.origin.proxy\nsocks5://u:a#b@h", true),
            ("http.proxy\nhttp://u:a%40b!@h:1/", false),
            ("http.proxy\nhttp://h:1/", false),
        ] {
            let settings = UserSettings(format!("file:config\0{entry}\0"));
            assert_eq!(settings.refuse_unclear_proxies().is_err(), is_refused, "{entry}");
        }
    }

    #[test]
    fn remote_in_place_of_the_address_is_refused() {
        let ours = "remote.origin.url\nhttps://h/a\0".repeat(2);
        for (name, is_refused) in [("origin", true), ("https://h/a", true), ("upstream", false)] {
            let settings = UserSettings(format!("remote.{name}.url\nhttps://h/a\0{ours}"));
            assert_eq!(settings.refuse_other_remotes("https://h/a").is_err(), is_refused, "{name}");
        }
    }

    #[test]
    fn only_known_settings_are_not_logins() {
        for (entry, is_login) in [
            ("http.cookiefile\n~/.cookies", true),
            ("http.delegation\nalways", true),
            ("http.https://*.sslcert\nme.pem", true),
            ("http.https://*./.extraheader\nx", true),
            ("http.https://*.com.extraheader\nx", true),
            ("http.https://*.*.0.17:443/.extraheader\nx", true),
            ("http.https://*.corp.example/.extraheader\nx", false),
            ("http.nextyear\nx", true),
            ("http.useragent\nx\nX-Token: y", true),
            ("http.https://git.example/.cookiefile\n~/.cookies", false),
            ("http.extraheader\n", false),
            ("http.sslcainfo\nca.pem", false),
            ("http.postbuffer\n500m", false),
        ] {
            let settings = UserSettings(format!("file:config\0{entry}\0"));
            assert_eq!(settings.have_login_for_any_host(), is_login, "{entry}");
        }
    }

    #[test]
    fn prefixes_that_end_within_a_name_are_refused() {
        for (prefix, address, expected) in [
            ("https://git.example", "https://git.example/a", false),
            ("https://git.example", "https://git.example:444/a", false),
            ("https://git.example", "https://git.example.evil.example/a", true),
            ("https://git.example", "https://git.examplesecret.git", true),
            ("https://git.example/net", "https://git.example/net.git", false),
            ("https://git.example/net", "https://git.example/network", true),
            ("https://git.example/", "https://git.example/a", false),
            ("https://", "https://git.example/a", false),
            ("git://git.example", "https://git.example.evil.example/a", false),
        ] {
            let settings = UserSettings(format!("url.x.insteadof\n{prefix}\0"));
            assert_eq!(settings.replace(address).is_err(), expected, "{prefix} {address}");
        }
    }

    #[test]
    fn an_address_cannot_continue_the_host_of_a_replacement() {
        for (prefix, rest, is_refused) in [
            ("git@git.example", ":x@evil.example/a", true),
            ("git@git.example:", ".evil.example/a", true),
            ("git@git.example:", "/a", false),
        ] {
            let settings =
                UserSettings(format!("url.https://ci:pw@git.example.insteadof\n{prefix}\0"));
            assert_eq!(settings.replace(&format!("{prefix}{rest}")).is_err(), is_refused, "{rest}");
        }
    }

    #[test]
    fn the_first_of_the_longest_prefixes_applies() {
        let settings = [
            ("https://", "git://"),
            ("https://ci:pw@a.example", "git://a.example"),
            ("https://late.example", "git://a.example"),
        ];
        let settings = settings.map(|(base, prefix)| format!("url.{base}.insteadof\n{prefix}\0"));
        let settings = UserSettings(settings.concat());
        for (address, expected) in [
            ("git://a.example/x", ("https://ci:pw@a.example/x", true)),
            ("git://a.example:1/x", ("https://ci:pw@a.example:1/x", false)),
            ("git://b.example/x", ("https://b.example/x", false)),
        ] {
            let replaced = settings.replace(address).unwrap().unwrap();
            assert_eq!((&*replaced.address, replaced.names_server), expected);
        }
    }

    #[test]
    fn replacement_without_a_directory_opens_the_disk() {
        for (base, expected) in [
            ("", true),
            ("file://", true),
            ("/", true),
            ("file:/", true),
            ("file://localhost", true),
            ("file:///srv/", false),
            ("https://", false),
        ] {
            let settings = UserSettings(format!("url.{base}.insteadof\ngit://\0"));
            assert_eq!(
                settings.replace("git:///a").unwrap().unwrap().opens_disk,
                expected,
                "{base}"
            );
        }
    }

    #[test]
    fn logins_in_replacements_are_read_as_git_reads_them() {
        let replace = |base: &str| {
            let settings = UserSettings(format!("url.{base}.insteadof\nhttps://\0"));
            let replaced = settings.replace("https://h/a").ok()??;
            Some((replaced.address, replaced.names_server))
        };
        let address = "https://CORP%5Cu:p%5Cw@h/a".to_owned();
        assert_eq!(replace(r"https://CORP\u:p\w@"), Some((address, false)));
        for base in
            ["https://u:p/w@", "FTPS://u:pw@", "http::u:pw@", "git+https://u:pw@", "git://token@"]
        {
            assert_eq!(replace(base), None, "{base}");
        }
        assert!(["git@", "ssh://git@", "gcrypt::git@"].iter().all(|it| replace(it).is_some()));
    }

    #[test]
    fn replacements_that_name_the_http_transport_are_plain_urls() {
        let settings = UserSettings("url.https::https://u:p@h/.insteadof\nhttps://h/\0".to_owned());
        assert_eq!(settings.replace("https://h/a").unwrap().unwrap().address, "https://u:p@h/a");
    }
}
