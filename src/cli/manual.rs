//! The parts of the manual that follow the options: exit status, environment, files, JSON document.
//!
//! The tests in `tests/it/generated` write the pages, and check that they match the code.

use provender_foundation::diagnostic::ErrorKind;
use provender_packages::report::{FindingKind, Fixability};

use crate::exit_codes::{exit_code, exit_code_meaning};
use crate::json_reference::{JSON_INTRODUCTION, json_entries};

/// The forms of an address, for `--help` and the main manual page.
pub(super) const ADDRESS_HELP: &str = "A provider address is `TYPE`, `NAMESPACE/TYPE` or `HOST/NAMESPACE/TYPE`, optionally \
     followed by `@` and a version constraint as in Terraform: \
     `hashicorp/aws@~>5.0`, `'acme/net@>= 2.1, != 2.3.0'`, `random@3.6.0`. A module address is \
     `NAMESPACE/NAME/SYSTEM` or `HOST/NAMESPACE/NAME/SYSTEM`.";

/// A section of a manual page. Literals in the texts are in backticks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Section {
    /// The heading in upper case, e.g. `JSON DOCUMENT`.
    pub title: &'static str,
    /// The text before the entries; may be empty.
    pub introduction: String,
    /// Terms with their explanations, which may have several lines.
    pub entries: Vec<(String, String)>,
}

/// The sections after the options, for the page of `command` (e.g. `cache-gc`), or for the main
/// page if `command` is `None`. Sections that apply to all commands are only on the main page.
pub fn sections(command: Option<&str>) -> Vec<Section> {
    match command {
        None => vec![
            section("ADDRESSES", ADDRESS_HELP, &[]),
            exit_status(),
            section("ENVIRONMENT", ENVIRONMENT_INTRODUCTION, ENVIRONMENT),
            section("FILES", "", &FILES.concat()),
            mirror_layout(),
            Section { entries: json_entries(), ..section("JSON DOCUMENT", JSON_INTRODUCTION, &[]) },
        ],
        Some("mirror") => vec![mirror_layout()],
        Some("mirror-verify") => vec![mirror_layout(), problems()],
        Some("verify") => vec![section("FILES", "", VERIFY_FILES), problems()],
        Some(_) => Vec::new(),
    }
}

fn exit_status() -> Section {
    let entry = |kind| (exit_code(kind).to_string(), exit_code_meaning(kind).to_owned());
    let mut entries = vec![("0".to_owned(), "done".to_owned())];
    entries.extend(ErrorKind::ALL.map(entry));

    let introduction = "If several packages fail, the most serious failure decides, in the order 10, 4, 12, 13, 11, 1.";
    Section { entries, ..section("EXIT STATUS", introduction, &[]) }
}

fn mirror_layout() -> Section {
    section("MIRROR LAYOUT", "Paths are relative to the directory of the mirror.", MIRROR_FILES)
}

fn problems() -> Section {
    let entry = |kind: FindingKind| {
        let (first, rest) = kind.description().split_at(1);
        let code = exit_code(kind.error_kind());
        let fix_note = match kind.fixability() {
            Fixability::Automatic => ", `--fix` may repair it",
            Fixability::Manual => "",
        };

        let meaning = format!("{}{rest} (exit code {code}{fix_note}).", first.to_uppercase());
        (kind.name().to_owned(), meaning)
    };

    let introduction = "Every problem is listed, with the actual and the expected value where two values differ. The \
        most serious problem decides the exit code.";
    Section {
        entries: FindingKind::ALL.map(entry).to_vec(),
        ..section("PROBLEMS", introduction, &[])
    }
}

pub(super) fn section(
    title: &'static str,
    introduction: &str,
    entries: &[(&str, &str)],
) -> Section {
    let owned = |&(term, meaning): &(&str, &str)| (term.to_owned(), meaning.to_owned());
    let entries = entries.iter().map(owned).collect();
    Section { title, introduction: introduction.to_owned(), entries }
}

const ENVIRONMENT_INTRODUCTION: &str =
    "Command-line options take precedence over variables. Values must be valid UTF-8.";

const ENVIRONMENT: &[(&str, &str)] = &[
    ("PROVENDER_TOOL", "`terraform` or `tofu`: same as `--tool`."),
    ("PROVENDER_CONFIG", "The project file: same as `--config`."),
    ("PROVENDER_MIRROR", "The mirror, if no `--from`, `--to` or `--mirror` names one."),
    ("PROVENDER_NO_MIRROR", "If `1`, ignore `PROVENDER_MIRROR` and `mirror` in the project file."),
    ("PROVENDER_ALLOW_ENV", "Names of variables, separated by commas: adds to `--allow-env`."),
    ("PROVENDER_MIN_AGE", "The minimum age of releases: same as `--min-age`."),
    ("PROVENDER_CACHE_DIR", "The directory of the package cache: same as `--cache-dir`."),
    ("PROVENDER_LINK_MODE", "How providers are installed from the cache: same as `--link-mode`."),
    (
        "PROVENDER_SERVE_*",
        "Any option of `serve`, e.g. `PROVENDER_SERVE_TOKEN_FILE` for `--token-file`. Set a flag to `true` or `false`, and separate repeated values by commas.",
    ),
    ("PROVENDER_SERVE_SIGNING_SECRET", "The secret itself, instead of `--signing-secret-file`."),
    (
        "PROVENDER_SERVE_OIDC_CLIENT_SECRET",
        "The secret itself, instead of `--oidc-client-secret-file`.",
    ),
    (
        "TF_CLI_CONFIG_FILE, TERRAFORM_CONFIG",
        "The CLI configuration file, which replaces all others. The second variable is used if the first is unset.",
    ),
    (
        "AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN, AWS_WEB_IDENTITY_TOKEN_FILE, AWS_ROLE_ARN, AWS_REGION, \
         AWS_DEFAULT_REGION",
        "Credentials and region for buckets. Other variables of Amazon (`AWS_*`), Google (`GOOGLE_*`) and \
         Azure (`AZURE_*`) work as well.",
    ),
    (
        "AWS_CONTAINER_CREDENTIALS_FULL_URI, AWS_CONTAINER_CREDENTIALS_RELATIVE_URI, \
         AWS_CONTAINER_AUTHORIZATION_TOKEN, AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE",
        "The URL and the token with which a container gets credentials for S3. A key, a web identity and a profile \
         take precedence.",
    ),
    (
        "AWS_ENDPOINT_URL, AWS_ENDPOINT_URL_S3, GOOGLE_BASE_URL, AWS_ALLOW_HTTP",
        "Other servers for buckets than Amazon's and Google's, and whether they may be used over plain http (`true`).",
    ),
    (
        "GOOGLE_APPLICATION_CREDENTIALS, GOOGLE_OAUTH_ACCESS_TOKEN",
        "The JSON file of a service account or a workload identity, or an access token, for buckets of Google.",
    ),
    (
        "AWS_PROFILE, AWS_DEFAULT_PROFILE, AWS_SHARED_CREDENTIALS_FILE, AWS_CONFIG_FILE",
        "The profile of the AWS CLI that is used without these, and its files.",
    ),
    ("AWS_CA_BUNDLE", "A PEM file with further CA certificates, for S3 and the logins of AWS."),
    ("AWS_USE_FIPS_ENDPOINT", "If `true`, a module in Amazon S3 comes from a FIPS endpoint."),
    ("AWS_EC2_METADATA_DISABLED", "If `true`, the role of the EC2 instance is not used."),
    (
        "IDENTITY_ENDPOINT, IDENTITY_HEADER",
        "The managed identity, as Azure's App Service and Container Apps set it.",
    ),
    (
        "TF_TOKEN_*",
        "The token of a host, e.g. `TF_TOKEN_example_com`. Write a hyphen as two underscores. Takes precedence \
         over tokens in files.",
    ),
    (
        "TF_DATA_DIR",
        "The directory for the providers and modules of a root module, instead of `.terraform`.",
    ),
    (
        "TG_TF_DEFAULT_REGISTRY_HOST",
        "The registry of `tfr:///` sources in Terragrunt units, instead of that of Terraform or \
         OpenTofu. If it is the host and port of the mirror's URL, these sources keep the public \
         registry in their address, unless the module lock has them under this host.",
    ),
    (
        "TG_DOWNLOAD_DIR, TERRAGRUNT_DOWNLOAD",
        "Where `list` and `verify` look for the working copies of Terragrunt units.",
    ),
    (
        "TG_PROVIDER_CACHE, TERRAGRUNT_PROVIDER_CACHE",
        "`exec` unsets these, because its own cache replaces Terragrunt's provider cache.",
    ),
    (
        "TG_SOURCE, TG_SOURCE_MAP, TG_CONFIG",
        "With one of these, or its former name, `exec` accepts another source than a unit has.",
    ),
    (
        "TG_AUTH_PROVIDER_CMD, TERRAGRUNT_AUTH_PROVIDER_CMD, TG_NO_DISCOVERY_AUTH_PROVIDER_CMD",
        "With a `deny` rule or a mirror, `exec` sets these to judge each unit before Terragrunt \
         downloads it. Your own command for credentials still runs, after that check.",
    ),
    (
        "TG_WORKING_DIR, TERRAGRUNT_WORKING_DIR",
        "Where Terragrunt starts. `exec` looks for units there.",
    ),
    (
        "TG_TF_PATH, TERRAGRUNT_TFPATH",
        "The program that Terragrunt runs. Its name is a hint for `--tool`. `exec` replaces \
         the path of a tool with that of a shim, and otherwise sets the project's tool.",
    ),
    (
        "ATMOS_COMPONENTS_TERRAFORM_COMMAND",
        "The program that Atmos runs. `exec` replaces the path of a tool with that of a shim.",
    ),
    (
        "TF_VAR_*",
        "Values of variables. Module sources use those that `--allow-env` names. `--tool` or `PROVENDER_TOOL` \
         allows all, except in `check` and `verify --registry`.",
    ),
    (
        "TF_CLI_ARGS, TF_CLI_ARGS_init",
        "Arguments for the tools. `-var` and `-var-file` work like `TF_VAR_*`. With `-plugin-dir`, `install` \
         takes providers only from these directories. `-test-directory` says where the tests are. `install` \
         obeys `-lockfile=readonly`. Other arguments are ignored.",
    ),
    (
        "GIT_ASKPASS, SSH_ASKPASS",
        "The program with which `git` asks for a login. If a credential helper stores the answer, it asks once for each host.",
    ),
    (
        "GIT_LFS_SKIP_SMUDGE",
        "With `1`, a module is added to a mirror, or installed from one, although its git-lfs files are missing.",
    ),
    (
        "GIT_SSH_COMMAND",
        "The SSH command of `git`, to which the `sshkey` of a module source is added. `git` gets your other variables, too.",
    ),
    ("PWD", "The spelling of the current directory for `path.cwd`, as in the tools."),
    (
        "TF_CLOUD_HOSTNAME",
        "The host that `localterraform.com` stands for, if the `cloud` block names none.",
    ),
    (
        "TF_REATTACH_PROVIDERS",
        "The providers that already run, as under a debugger. They are not installed. For `init`, a shim adds the providers that it has checked.",
    ),
    ("TF_WORKSPACE", "The workspace whose local state is read, instead of the selected one."),
    (
        "TF_REGISTRY_DISCOVERY_RETRY",
        "How often to retry a registry request. Default 2, and 3 for service discovery. Must be a whole number above 0.",
    ),
    (
        "TF_REGISTRY_CLIENT_TIMEOUT",
        "Timeout of a registry request in seconds. Default 10. Must be a whole number above 0.",
    ),
    (
        "TF_PROVIDER_DOWNLOAD_RETRY",
        "How often to retry the download of a package, or a git fetch. Default 3. Must be a whole number above 0.",
    ),
    (
        "PROVENDER_RETRY_DELAY",
        "The wait before the first retry of a request. It doubles with each retry. Default `1s`.",
    ),
    (
        "PROVENDER_STALL_TIMEOUT",
        "The time without any data after which a connection is closed. `git` may take ten times as long \
         for a small repository. Default `30s`.",
    ),
    ("PROVENDER_EXEC", "Set by `exec`, to pass its options to the shims."),
    (
        "PROVENDER_EXEC_MIRROR",
        "Set by `exec`, to tell the shims where it serves the mirror to Terragrunt.",
    ),
    (
        "TG_CTX_AUTH_PROVIDER_CACHE_KEY",
        "Set by Terragrunt when it calls a command for credentials a second time. The unit is judged in the first call.",
    ),
    (
        "TG_CTX_HOOK_NAME",
        "Set by Terragrunt in a hook. `exec` never sends the git commands of a hook to the mirror.",
    ),
    ("PROVENDER_TRUST_FILENAMES", "If `1` or `true`, same as `--trust-filenames`."),
    (
        "OPENTOFU_ENFORCE_GPG_VALIDATION",
        "If `true`, packages from `registry.opentofu.org` must be signed, too.",
    ),
    (
        "OPENTOFU_ENFORCE_GPG_EXPIRATION",
        "If `true`, and with `--tool tofu`, packages signed by an expired key are refused, unless \
         `--expired-keys` says otherwise.",
    ),
    (
        "OPENTOFU_STATEFILE_PROVIDER_ADDRESS_TRANSLATION",
        "With `--tool tofu`, providers from `registry.terraform.io` in a local state are taken from `registry.opentofu.org`, \
         unless the configuration requires them by their full address. `0` turns that off.",
    ),
    (
        "TMPDIR, TEMP",
        "The directory for temporary files (`TEMP` on Windows). Git repositories are cloned there, and \
         `lock` and `verify` hash modules there, and without a package cache also providers. \
         A command that works on a directory mirror uses the parent of the mirror instead, if it can.",
    ),
    (
        "SSL_CERT_FILE, SSL_CERT_DIR",
        "`SSL_CERT_FILE` replaces the system's bundle of CA certificates, and `SSL_CERT_DIR` its directories (separated by colons). \
         On macOS and Windows, either adds to the system's store. The certificates of `--ca-file` are trusted as well.",
    ),
    (
        "HTTPS_PROXY, HTTP_PROXY, NO_PROXY",
        "The proxies to use (`http://`, `https://` or `socks5://`), and the hosts to reach without one: `example.com` includes its subdomains, `.example.com` and `*.example.com` \
         mean only the subdomains, `example.com:8443` means one port, and IP addresses and networks work, too. Loopback addresses never use a proxy. \
         The lower-case names count if these are not set.",
    ),
    (
        "DOCKER_CONFIG, REGISTRY_AUTH_FILE",
        "The directory of Docker and the file of Podman with logins for OCI registries. They are tried before the default files.",
    ),
    (
        "NETRC",
        "The file with user names and passwords for package downloads, instead of `~/.netrc` (`_netrc` on \
         Windows). With `--tool tofu`, `install` uses it for modules only, as `tofu` does.",
    ),
    (
        "BROWSER, DISPLAY, WAYLAND_DISPLAY, SSH_CONNECTION, PATH, PATHEXT",
        "`BROWSER` is the command that opens a browser for `login`, unless that browser runs in the terminal. An absolute path without arguments may have spaces. Of a list such as `firefox:chromium`, the first installed one is used. If it is unset, `login` \
         opens the default browser, but not over SSH or without a display.",
    ),
    (
        "NO_COLOR, CLICOLOR_FORCE",
        "Never use colours, or always use them, even if stderr is not a terminal.",
    ),
    ("TERM, CI", "`CI` turns off progress bars. `TERM=dumb` turns off progress bars and colours."),
    (
        "HOME, XDG_CACHE_HOME, XDG_CONFIG_HOME, XDG_DATA_HOME, XDG_DATA_DIRS, XDG_RUNTIME_DIR, APPDATA, LOCALAPPDATA",
        "The user's directories for settings, data and caches.",
    ),
    (
        "TF_PLUGIN_CACHE_DIR, TF_PLUGIN_CACHE_MAY_BREAK_DEPENDENCY_LOCK_FILE",
        "The tools' plugin cache, instead of `plugin_cache_dir`. If the second variable is neither empty nor `0`, \
         the cache is also used for providers without hashes in the lock file. `install` links root modules to the cache.",
    ),
];

const FILES: [&[(&str, &str)]; 4] = [CONFIGURATION_FILES, INSTALL_FILES, CACHE_FILES, LOGIN_FILES];

const CONFIGURATION_FILES: &[(&str, &str)] = &[
    (
        "provender.hcl",
        "The project file, in the directory of `--chdir` or above, up to the top of the repository. Outside of a \
         repository, a directory without one may take that of the directory where you have started. It sets the tool, platforms \
         and excluded directories for all commands, says what `mirror` mirrors, and denies releases.",
    ),
    (
        "~/.terraformrc, ~/.tofurc, ~/.terraform.d/*.tfrc",
        "The CLI configuration of the tools (`terraform.rc`, `tofu.rc` and `terraform.d` in `%APPDATA%` \
         on Windows). Its `host`, `credentials`, `credentials_helper` and `provider_installation` blocks, \
         `plugin_cache_dir` and `plugin_cache_may_break_dependency_lock_file` are supported.",
    ),
    (
        "~/.terraform.d/credentials.tfrc.json",
        "Tokens stored by `terraform login` and `provender login`.",
    ),
    (
        "$XDG_DATA_HOME/provender/signing-keys.txt",
        "The revoked signing keys that this machine has seen (`~/.local/share/provender` by default; \
         `~/Library/Application Support/provender` on macOS, `%LOCALAPPDATA%\\provender\\data` on Windows). \
         Beside it and beside the file of `--keys` is an empty `signing-keys.lock`, which you can delete.",
    ),
    (
        "$XDG_DATA_HOME/provender/locks/",
        "Empty files that keep two runs from installing the modules of one root module at the same time. You \
         can delete them whenever `provender` is not running.",
    ),
];

const LOGIN_FILES: &[(&str, &str)] = &[
    (
        "~/.terraform.d/plugins/terraform-credentials-NAME",
        "Credentials helpers. They may also be in the subdirectory `OS_ARCH`, and for `tofu` in `$XDG_DATA_HOME/opentofu/plugins`. \
         Called as `terraform-credentials-provender`, this program stores tokens in the operating system's keyring.",
    ),
    (
        "$XDG_DATA_HOME/provender/login-hosts.json",
        "The other hosts that you have allowed logins to use.",
    ),
    (
        "$XDG_DATA_HOME/provender/keyring-hosts.txt",
        "The hosts whose tokens are in the keyring, for when the keyring is unavailable.",
    ),
    (
        "$XDG_DATA_HOME/provender/login-locks/",
        "Empty lock files, so that only one process renews a login.",
    ),
];

const INSTALL_FILES: &[(&str, &str)] = &[
    (
        "*.tf, *.tf.json, *.tofu, *.tofu.json",
        "The root module and the modules it calls, which are searched for required providers.",
    ),
    (
        "terraform.tfvars, *.auto.tfvars, and both with .json",
        "Values of variables for module sources. Files outside the repository are not read.",
    ),
    ("terraform.tfstate", "A local state. Its providers are treated as required."),
    (
        ".terraform.lock.hcl",
        "The dependency lock file. It is written last, when everything is installed.",
    ),
    (
        ".provender.lock.hcl",
        "The module lock, in the same directory. It lists each package that is not local once, with its address, version, commit or digest of the \
         archive, and hash of the files. Each call of the package has one line, with its subdirectory. \
         `lock` writes it; `install`, `mirror` and `verify` check modules against it.",
    ),
    (
        ".provender-locks/",
        "The lock files of the units that a Terragrunt stack generates, beside the outermost stack file. Commit it.",
    ),
    (
        ".terraform/providers/",
        "The installed providers of a root module. With a plugin cache, these are links.",
    ),
    (
        ".terraform/modules/, .terraform/modules/modules.json",
        "The installed modules of a root module, and the list of them that the tools read.",
    ),
    (
        ".terraform/modules/.provender/",
        "Records of the lock entries that `install` has installed, and lists of their files. Save and \
         restore it together with the modules.",
    ),
    (
        ".terraform/provender/changed/",
        "The modules that were moved aside because they differed from the module lock. Delete them when \
         you no longer need them.",
    ),
    (
        ".terraform/provender-wrapper",
        "The data directories that a wrapper has given to `init`, which `exec` checks before a plan.",
    ),
    (
        "HOST/NAMESPACE/TYPE/VERSION/OS_ARCH/, OS_ARCH.lock",
        "In the tools' plugin cache: a package that root modules link to, and with `--tool tofu` a lock \
         for it. If the package is missing or does not match the lock file, the whole directory is \
         replaced.",
    ),
    (
        "$XDG_DATA_HOME/terraform/plugins/",
        "An implied local mirror directory: all projects on the machine use the providers in it, instead of those in the registry \
         (`~/.local/share/terraform/plugins` by default; `~/Library/Application \
         Support/io.terraform/plugins` on macOS, `%APPDATA%\\HashiCorp\\Terraform\\plugins` on Windows).",
    ),
];

const VERIFY_FILES: &[(&str, &str)] = &[
    (".terraform.lock.hcl", "The dependency lock file. It is never changed."),
    (".terraform/providers/", "The installed providers of a root module."),
    (".provender.lock.hcl", "The module lock. It is never changed."),
    (
        ".terraform/modules/, .terraform/modules/modules.json",
        "The installed modules of a root module, and the list that the tools use to find the directory of \
         each module. Both are checked only if there is a module lock.",
    ),
];

const CACHE_FILES: &[(&str, &str)] = &[
    (
        "$XDG_CACHE_HOME/provender/",
        "The package cache (`~/.cache/provender` by default; `~/Library/Caches/provender` on macOS, \
         `%LOCALAPPDATA%\\provender\\cache` on Windows). You can delete it whenever `provender` is not \
         running.",
    ),
    (
        "v1/archives/SHA256.zip, v1/unpacked/SHA256/",
        "Each archive, named by its digest, and its unpacked files. If the file system supports it, installed \
         files are clones of these files or hard links to them. The files are checked for changes before \
         each use.",
    ),
    (
        "v1/records/SHA256.json, v1/index/, v1/locks/",
        "Hashes, timestamps and verification results of packages; the archives that belong to each \
         package; locks, and when each archive was last used.",
    ),
    (
        "v1/modules/, v1/module-sources/, v1/module-releases/",
        "Module packages as downloaded, named by the digest of their files; which package belongs to which \
         source, and to which version of a registry module. All contents are hashed at each use.",
    ),
    (
        "v1/refs/",
        "The branches and tags of the repositories whose tags a rule names, for `--offline`.",
    ),
    (
        "v1/tools/",
        "The version and the platform of each `terraform` and `tofu` that a shim has started.",
    ),
];

const MIRROR_FILES: &[(&str, &str)] = &[
    (
        "catalogs/providers/HOST/NAMESPACE/TYPE.json, catalogs/modules/..., catalogs/git/..., catalogs/archives/...",
        "The catalogs, which are the only state beside the rules: versions, digests, signed checksums, reported hashes, pinned keys, status, and who requested what. Do not serve them.",
    ),
    (
        "HOST/NAMESPACE/TYPE/terraform-provider-TYPE_VERSION_OS_ARCH.zip",
        "The provider packages. If a version has upper-case letters, its archives are in `VERSION`, beside their unpacked files. An adopted archive keeps its name.",
    ),
    (
        "HOST/NAMESPACE/TYPE/index.json, VERSION.json",
        "Index files of the network mirror protocol, with the `h1` and `zh` hashes of each archive.",
    ),
    (
        "HOST/NAMESPACE/TYPE/versions, VERSION/download/OS/ARCH, ..._SHA256SUMS, ..._SHA256SUMS.sig",
        "Index files of the provider registry protocol.",
    ),
    (
        "HOST/NAMESPACE/TYPE/terraform-provider-TYPE_VERSION_OS_ARCH_SHA256SUMS, ..._OS_ARCH_SHA256SUMS.sig",
        "The checksums and the signature for one platform, if the publisher signs each platform separately. The version then has no joint SHA256SUMS.",
    ),
    (
        "modules/HOST/NAMESPACE/NAME/SYSTEM/versions, VERSION/download, VERSION/module.zip",
        "A static module registry. If the module is in a subdirectory of its archive, the archive is `VERSION/subdir-DIGEST.zip`.",
    ),
    ("git/DIGEST/SHA256.bundle", "A git repository, as bundles. Each update adds one."),
    ("archives/DIGEST/SHA256.bin", "A module from any other source."),
    (".../catalog.json", "The catalog without its requests, for `--mirror https://...`."),
    (".../unlisted/", "The packages of denied and pruned versions. Do not serve them."),
    ("catalogs/archives/000...0.json", "The rules that the mirror has recorded or received."),
    ("archives/000...0/catalog.json", "A copy of the rules, for `--mirror https://...`."),
    ("catalogs/quarantine/", "Doubtful packages that were moved aside. Nothing reads them."),
    ("catalogs/.upload-*", "Marks a package that a writer has stored, until a catalog lists it."),
    ("catalogs/.lock", "Locked while `provender` changes a catalog."),
    (
        "catalogs/.lock-writers",
        "Locked until the files agree with a changed catalog, so that `mirror verify` can wait for that. It may also be a directory that holds the lock.",
    ),
];
