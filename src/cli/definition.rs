//! The whole command line as one clap definition. Help, man pages and completions come from it.

use std::path::Path;

use clap::error::ErrorKind;
use clap::{ArgMatches, CommandFactory, FromArgMatches, Parser, Subcommand};

use provender_foundation::diagnostic::Diagnostic;

use crate::args::{
    CACHE, DOWNLOAD, FILENAMES, GlobalArgs, HOSTS, INSTALL, JOBS, MIN_AGE, RESOLVE, SharedArgs,
    TLS, mark_directories, no_report, shared_options, third_format,
};
use crate::commands::{
    auth, cache, check, completions, diff, exec, install, list, lock, login, lookup, man, mirror,
    outdated, publish, serve, tree, upgrade, verify,
};
use crate::help::HelpAttributes as _;
use crate::output::Format;
use crate::session::CommandOptions;

/// Vendor providers and modules for Terraform and OpenTofu
#[derive(Debug, Parser)]
#[command(name = "provender", version, max_term_width = 100)]
#[command(about = "Install, mirror and verify Terraform and OpenTofu providers and modules")]
#[command(
    long_about = "Installs providers and modules for Terraform and OpenTofu, and mirrors them for \
                  machines without internet access. Downloads run in parallel, and every package is \
                  verified before it is used. `provender` never runs providers, and needs neither \
                  `terraform` nor `tofu` installed.\n\n\
                  `provender completions bash` prints a completion script, also for other shells, and \
                  `provender man` prints the manual page."
)]
#[command(example = "install -r --locked")]
#[command(example = "lock ./envs/prod --platform linux_amd64,darwin_arm64")]
#[command(example = "mirror hashicorp/aws@5.0.0 --to DIR")]
#[command(example = "mirror copy --from DIR --to s3://bucket/mirror")]
#[command(example = "exec -- terragrunt run --all plan")]
struct DerivedCli {
    #[command(flatten)]
    global: GlobalArgs,

    #[command(subcommand)]
    command: Command,
}

/// A parsed command line.
///
/// `run` parses the arguments of the process into a `Cli`, and a shim parses those of the
/// `provender exec` that started it. Parsing folds `--json` into the output format, and rejects
/// JSON for a command that has no report.
#[derive(Debug)]
pub struct Cli {
    pub(crate) global: GlobalArgs,
    pub(crate) command: Command,
    /// The name of the command in reports, e.g. `cache gc`.
    pub(crate) name: String,
}

impl Parser for Cli {}

impl CommandFactory for Cli {
    fn command() -> clap::Command {
        DerivedCli::command()
    }

    fn command_for_update() -> clap::Command {
        Self::command()
    }
}

impl FromArgMatches for Cli {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let DerivedCli { mut global, command } = DerivedCli::from_arg_matches(matches)?;
        let (name, innermost) = innermost_command(matches);

        global.shared = SharedArgs::from_command(innermost);
        global.resolve_format(matches)?;
        if global.format == Format::Json && !command.has_report() {
            let message = format!("`{name}` has no JSON output");
            return Err(clap::Error::raw(ErrorKind::ArgumentConflict, message));
        }

        Ok(Self { global, command, name })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

/// The full name of the command, such as `cache gc`, and its matches. The name is empty if there is
/// no command.
pub(super) fn innermost_command(mut matches: &ArgMatches) -> (String, &ArgMatches) {
    let mut names = Vec::new();
    while let Some((name, inner)) = matches.subcommand() {
        names.push(name);
        matches = inner;
    }

    (names.join(" "), matches)
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Install providers and modules, as `terraform init` does
    ///
    /// Without addresses, installs the packages that `terraform init` or `tofu init` would, for the
    /// root module in `--chdir`. Reads the configuration, a local state and the lock file, installs
    /// into `.terraform/modules` and `.terraform/providers`, and writes `modules.json` and
    /// `.terraform.lock.hcl`. A later `init` then finds everything in place. With `--recursive`,
    /// does the same for every root module in `--chdir` and below.
    ///
    /// Lock entries that no longer fit the configuration are updated as `lock` would update them.
    /// Only `lock` creates the module lock, `.provender.lock.hcl`.
    ///
    /// Modules in the module lock are installed at their locked version. A module whose
    /// contents have changed since it was locked is refused.
    ///
    /// With provider addresses, installs the providers unpacked into a filesystem mirror directory.
    /// With a module address, installs the files of that module directly into `--dir`, which must
    /// be empty or not exist yet. Other modules in the same package are left out.
    ///
    /// A path such as `.` or `./envs/prod` is short for `--root`.
    #[command(args = shared_options(INSTALL))]
    #[command(short_help_adds = &["mirror", "chdir", "tool", "offline", "verbose", "json"])]
    #[command(example = "install --recursive --locked")]
    Install(install::InstallArgs),
    /// Lock providers, for several platforms at once, and modules
    ///
    /// Writes `.terraform.lock.hcl` for the providers of the root module in `--chdir`, and
    /// `.provender.lock.hcl` for its modules. Locked versions are kept unless you pass `--upgrade`,
    /// or they no longer fit the configuration. Commit both files.
    ///
    /// Providers: writes the lock file as `providers lock` of Terraform or OpenTofu does, but with
    /// more `h1:` hashes than `tofu` 1.11. Hashes are added but never removed. A version that no longer fits is
    /// raised, within its major version if possible. Packages come from the same sources as for
    /// `install`, or from their registries with `--no-mirror`. Each package is downloaded once, into
    /// the package cache. If a version is published for only some of the platforms, the others are
    /// skipped and named.
    ///
    /// Modules, unless you name providers: records every module that is not local in
    /// `.provender.lock.hcl`, with its source, version, commit or archive digest, and file hash.
    /// `install` and `verify` refuse a module that no longer matches. Modules that are already
    /// locked are kept without asking their registries. Modules that are not installed as locked
    /// are downloaded to a temporary directory, because they may require providers.
    ///
    /// A path such as `.` or `./envs/prod` is short for `--root`.
    #[command(arg = third_format(Format::Markdown), args = shared_options(DOWNLOAD))]
    #[command(short_help_adds = &["check", "mirror", "chdir", "tool", "min-age", "json"])]
    #[command(example = "lock --recursive --platform linux_amd64,darwin_arm64")]
    Lock(lock::LockArgs),
    /// Verify lock files and installed packages
    ///
    /// Without `--registry`, compares the lock file in `--chdir` with the providers
    /// in `.terraform/providers`, and the module lock, if there is one, with `.terraform/modules`.
    /// Lists every problem with its kind, and the actual and expected values. Changes nothing
    /// without `--fix`. For a mirror, use `provender mirror verify`.
    #[command(args = shared_options(INSTALL))]
    #[command(short_help_adds = &["chdir", "tool", "verbose", "json"])]
    #[command(example = "verify --recursive --registry")]
    Verify(verify::VerifyArgs),
    /// Add providers and modules to a mirror
    ///
    /// The directory works as a filesystem mirror, and as a network mirror when a web server serves
    /// it. It also keeps the checksums and signatures, so that every package can be verified again
    /// without the registry. Packages that are already there and intact are not downloaded again.
    ///
    /// Select packages with addresses, with `--root` or `--recursive`, and with `--lock`. You
    /// can combine them. Without any of these, mirrors the packages that the project file names,
    /// and that all root modules in `--chdir` and below require. Without a project file, mirrors
    /// the root module in `--chdir`.
    ///
    /// The mirror records `deny`, `allow` and `deprecate` blocks for all its clients only if
    /// `--config` or `PROVENDER_CONFIG` names the project file. That file may have nothing but
    /// rules. The rules of other project files only select the packages that this run adds.
    #[command(args = shared_options(DOWNLOAD))]
    #[command(short_help_adds = &["check", "chdir", "tool"])]
    #[command(example = "mirror hashicorp/aws --to DIR")]
    #[command(example = "mirror 'hashicorp/*' --latest 3 --to DIR")]
    #[command(example = "mirror --recursive --to DIR --platform linux_amd64")]
    Mirror(Box<mirror::MirrorArgs>),
    /// Log in to a registry, also for `terraform` and `tofu`
    ///
    /// Logs in with the browser if the host supports it (`login.v1`). Otherwise, asks you to create
    /// a token on the host's web page and paste it. The token is stored by the credentials helper
    /// if one is configured, or else in `credentials.tfrc.json`. Asks for confirmation only if
    /// the login uses another host, such as an identity provider, and remembers your answer.
    #[command(args = shared_options(&[TLS]))]
    #[command(short_help_adds = &["tool"])]
    #[command(example = "login app.terraform.io")]
    Login(login::LoginArgs),
    /// Check the lock files of a pull request
    ///
    /// Fails wherever `lock --check`, `verify --registry` or `install --locked` would, in all root
    /// modules in `--chdir` and below. So the lock files must match the configuration, every locked
    /// hash must belong to a published package, and this machine must be able to get the packages.
    /// Also fails for a locked version that `min_age` or `not_after` holds back. Changes nothing in
    /// the checkout.
    ///
    /// Reports all problems, and the command that updates the lock files. The exit code is 10 if a
    /// hash is wrong, and else 11 if a lock file is out of date.
    ///
    /// The comparison of hashes trusts nothing in the checkout. Module sources use `TF_VAR_*` only
    /// with `--allow-env`.
    #[command(arg = third_format(Format::Markdown), args = shared_options(DOWNLOAD))]
    #[command(short_help_adds = &["mirror", "chdir", "tool", "json"])]
    #[command(example = "check --exclude examples")]
    Check(check::CheckArgs),
    /// Upgrade the versions in the configuration, and lock them
    ///
    /// Edits the `version` of providers and modules, tags and commit pins in `?ref=`, and the
    /// sources of Terragrunt units, and follows locked branches. Each constraint keeps its style,
    /// and nothing else in a file changes. Takes the versions that `outdated` shows as compatible,
    /// unless you pass `--major` or name a version. If one dependency cannot be upgraded, the
    /// others still are.
    ///
    /// For each module that changes, names the arguments, attributes, outputs and providers that
    /// break your own calls. That does not change the exit code. Markdown also quotes the module's
    /// changelog.
    ///
    /// A path such as `.` or `./envs/prod` is short for `--root`.
    #[command(arg = third_format(Format::Markdown), args = shared_options(DOWNLOAD))]
    #[command(short_help_adds = &["check", "chdir", "tool", "min-age"])]
    #[command(example = "upgrade --recursive --dry-run")]
    #[command(example = "upgrade --from envs/dev --root envs/prod")]
    Upgrade(upgrade::UpgradeArgs),
    /// Run a command whose `terraform init` uses `provender`
    ///
    /// Puts shims for `terraform` and `tofu` first on `PATH`, so it works with Terragrunt, Atmos,
    /// Terramate and Makefiles. On `init` and `get`, a shim installs modules and providers from
    /// the package cache or the mirror, and then runs the real tool. Versioned programs such as
    /// `terraform1.9.8` get shims, too. The exit code is that of the command.
    ///
    /// Under Terragrunt, the unit's lock files apply. The shim also compares the downloaded source
    /// with the module lock, before `init`, `plan` and `apply`.
    ///
    /// If a package cannot be downloaded or verified, or the project file denies it, the shim exits
    /// with 1, and does not start Terraform or OpenTofu. A configuration that cannot be read is left
    /// to them with a warning, unless there is a module lock, a mirror, a `deny` rule or `--offline`.
    ///
    /// Warns if the command bypasses the shims.
    #[command(args = no_report(), args = shared_options(INSTALL))]
    #[command(short_help_adds = &["mirror", "chdir", "offline", "verbose"])]
    #[command(example = "exec -- terragrunt run --all plan")]
    Exec(exec::ExecArgs),
    /// Show which providers and modules have newer versions
    ///
    /// Prints a row for each provider and module that has a newer version: the current version, the
    /// newest that the constraints allow, the compatible one that `upgrade` selects, and the newest
    /// of all. Says why a version is held back, and counts the module calls that cannot be checked.
    /// Works on a fresh clone, and changes nothing in it.
    ///
    /// A path such as `.` or `./envs/prod` is short for `--root`.
    #[command(arg = third_format(Format::Markdown))]
    #[command(args = shared_options(&[TLS, JOBS, CACHE, HOSTS, MIN_AGE, FILENAMES]))]
    #[command(short_help_adds = &["mirror", "chdir", "tool", "min-age", "json"])]
    #[command(example = "outdated --recursive")]
    Outdated(outdated::OutdatedArgs),
    /// Show which locked packages differ between git revisions
    ///
    /// Compares the lock files in `--chdir` and below, and prints one line for each package, with
    /// its old and new version and its root modules. A hash or a commit that has changed under the
    /// same version comes first. Also names the root modules that have remote modules but no module
    /// lock.
    ///
    /// If the new revision is checked out, names what each changed module breaks in your calls, as
    /// `upgrade` does. For that, it takes both versions from the cache, or downloads them. Without a
    /// changed module, it needs no network. A changed call that it cannot compare, for example because
    /// the module lock is out of date, is named as "not compared".
    ///
    /// A difference is not a failure: the exit code is 0 unless a lock file cannot be read.
    #[command(arg = third_format(Format::Markdown))]
    #[command(short_help_adds = &["chdir", "verbose"])]
    #[command(example = "diff origin/main...HEAD --format markdown")]
    Diff(diff::DiffArgs),
    /// Show the modules and providers of a root module as a tree
    ///
    /// Prints each module and provider with its selected version and its constraint. Versions come
    /// from the lock files; a dependency that is not locked has the version that `install` would
    /// use. Modules are read from the package cache or downloaded, and nothing in the root module
    /// changes.
    ///
    /// With `--invert`, prints the modules that require one package, each with file and line, and
    /// marks the constraints that exclude its newest version, or each other.
    #[command(arg = third_format(Format::Mermaid), args = shared_options(RESOLVE))]
    #[command(short_help_adds = &["mirror", "chdir", "tool"])]
    #[command(example = "tree --invert hashicorp/aws")]
    Tree(tree::TreeArgs),
    /// List locked and installed packages, or print an SBOM
    ///
    /// Reads only names and lock files, without hashing packages. Use
    /// `verify` to check them. For an SBOM, it resolves the configuration as `tree` does.
    ///
    /// With `--recursive`, it counts the root modules. Add `-v` to see the role of each directory,
    /// and the reason for it.
    #[command(arg = third_format(Format::Cyclonedx), args = shared_options(RESOLVE))]
    #[command(short_help_adds = &["chdir", "tool", "verbose"])]
    #[command(example = "list --recursive")]
    List(list::ListArgs),
    /// Serve a mirror to unmodified `terraform`, `tofu` and `git`
    ///
    /// Speaks the provider registry, module registry and network mirror protocols, and git's smart
    /// protocol. Prints how to set up a client. Shows changes of the mirror without a restart. With
    /// pull-through, stores the packages that clients request. Ctrl-C or SIGTERM lets running
    /// downloads finish. The certificate, the tokens and the rules are reloaded when their files
    /// change, and on SIGHUP.
    ///
    /// Every option has a variable, such as `PROVENDER_SERVE_TOKEN_FILE` for `--token-file`. Set a
    /// flag to `true` or `false`, and separate repeated values by commas.
    #[command(args = no_report(), args = shared_options(&[TLS, MIN_AGE, FILENAMES, HOSTS]))]
    #[command(example = "serve mirror --pull-through")]
    Serve(Box<serve::ServeArgs>),
    /// Publish your own module or provider
    ///
    /// Uploads the release to the `provender serve` at the host of the address, with your token for
    /// that host. A published version never changes: the same content succeeds again, and other
    /// content fails.
    ///
    /// A module has the files that git tracks, or all files outside a repository, except for the
    /// files in `.terraformignore`. Omitted files are listed, except for state and `.terraform`. A
    /// provider needs its archives, SHA256SUMS and the signature, as goreleaser leaves them in
    /// `dist`.
    #[command(args = shared_options(&[TLS, JOBS, HOSTS]))]
    #[command(short_help_adds = &["json"])]
    #[command(example = "publish tf.example.com/acme/vpc/aws@1.4.0 modules/vpc")]
    #[command(example = "publish tf.example.com/acme/net@2.0.0 dist --key release.asc")]
    Publish(publish::PublishArgs),
    /// Remove the stored token of a host
    ///
    /// Removes the token from where `login` stores it, and reports any other source that still
    /// provides one. The token itself stays valid on the server.
    #[command(short_help_adds = &["tool"])]
    #[command(example = "logout app.terraform.io")]
    Logout(login::LogoutArgs),
    /// Manage credentials: `status`, `token`, `install-helper`
    #[command(short_help_adds = &["tool"])]
    #[command(example = "auth status")]
    #[command(subcommand)]
    Auth(auth::AuthCommand),
    /// List the available versions of a provider, module or repository
    ///
    /// Prints one line per version, newest first, with plugin protocols and platforms. With a
    /// constraint, lists only matching versions; without one, prereleases are listed too.
    #[command(args = shared_options(&[TLS]))]
    #[command(short_help_adds = &["mirror", "tool", "json"])]
    #[command(example = "versions hashicorp/aws")]
    #[command(example = "versions github.com/acme/vpc")]
    Versions(lookup::VersionsArgs),
    /// Show where a provider would be downloaded from, and why
    ///
    /// Checks all installation methods of the CLI configuration. Shows which of them `install`
    /// would query, which one would supply the package, how the registry's host is discovered, and
    /// which credentials would be used.
    #[command(args = shared_options(&[TLS, MIN_AGE]))]
    #[command(short_help_adds = &["mirror", "tool", "json"])]
    #[command(example = "explain hashicorp/aws")]
    Explain(lookup::ExplainArgs),
    /// Manage the cache: `info`, `dir`, `verify`, `gc`, `clean`
    ///
    /// `install` keeps every package that it downloads in the user's cache directory. All later
    /// runs share it, so nothing is downloaded, unpacked or hashed twice. `mirror` reads from the
    /// cache but does not add to it.
    #[command(short_help_adds = &["json"])]
    #[command(example = "cache gc --unused-for 30d")]
    #[command(subcommand)]
    Cache(cache::CacheCommand),
    /// Print the completion script for a shell
    #[command(hide = true)]
    #[command(args = no_report())]
    #[command(example = "completions bash")]
    Completions(completions::CompletionsArgs),
    /// Print the manual page, or write all pages into a directory
    #[command(hide = true)]
    #[command(args = no_report())]
    #[command(example = "man man1")]
    Man(man::ManArgs),
}

impl Command {
    /// Turns positional arguments such as `./envs/prod` into `--root`.
    ///
    /// Clap cannot tell paths from addresses, so this step also reports their conflicts with
    /// options. `dir` is the directory of `--chdir`.
    pub(super) fn move_paths_to_roots(&mut self, dir: &Path) -> Result<(), Diagnostic> {
        if let Self::Upgrade(args) = self {
            args.split_sources(dir)?;
        }
        if let Self::Install(install::InstallArgs { addresses, dir: None, .. })
        | Self::Lock(lock::LockArgs { addresses, like_tool: false, .. })
        | Self::Outdated(outdated::OutdatedArgs { addresses, .. })
        | Self::Upgrade(upgrade::UpgradeArgs { addresses, .. }) = self
        {
            mark_directories(addresses, dir);
        }

        match self {
            Self::Install(args) => args.move_paths_to_roots(),
            Self::Lock(args) => args.move_paths_to_roots(),
            Self::Outdated(args) => args.roots.take_paths(&mut args.addresses),
            Self::Upgrade(args) => args.roots.take_paths(&mut args.addresses),
            Self::Verify(args) => args.roots.take_paths(&mut args.paths),
            Self::Check(args) => args.move_paths_to_roots(),
            Self::Tree(args) => args.roots.take_paths(&mut args.paths),
            Self::List(args) => args.roots.take_paths(&mut args.paths),
            Self::Mirror(_)
            | Self::Diff(_)
            | Self::Exec(_)
            | Self::Serve(_)
            | Self::Publish(_)
            | Self::Login(_)
            | Self::Logout(_)
            | Self::Auth(_)
            | Self::Versions(_)
            | Self::Explain(_)
            | Self::Cache(_)
            | Self::Completions(_)
            | Self::Man(_) => Ok(()),
        }
    }

    /// The part of the command that configures the session.
    pub(super) fn options(&self) -> CommandOptions<'_> {
        match self {
            Self::Install(args) => args.options(),
            Self::Exec(args) => args.options(),
            Self::Mirror(args) => args.options(),
            Self::Lock(args) => args.options(),
            Self::Upgrade(args) => args.options(),
            Self::Verify(args) => args.options(),
            Self::Check(args) => args.options(),
            Self::Outdated(args) => args.options(),
            Self::Tree(args) => CommandOptions::for_roots(&args.roots),
            Self::List(args) => CommandOptions::for_roots(&args.roots),
            Self::Versions(args) => args.options(),
            Self::Explain(args) => args.options(),
            // A broken project file must not keep a shell from starting, or the cache from being
            // emptied.
            Self::Cache(_) | Self::Completions(_) | Self::Man(_) => {
                CommandOptions { ignores_project_file: true, ..CommandOptions::default() }
            }
            Self::Serve(_)
            | Self::Publish(_)
            | Self::Login(_)
            | Self::Logout(_)
            | Self::Diff(_)
            | Self::Auth(_) => CommandOptions::default(),
        }
    }

    /// Whether the command has a result to print as JSON; `false` for the commands that are
    /// declared with [`no_report`].
    fn has_report(&self) -> bool {
        let is_token = matches!(self, Self::Auth(auth::AuthCommand::Token { .. }));
        !is_token
            && !matches!(self, Self::Serve(_) | Self::Exec(_) | Self::Completions(_) | Self::Man(_))
    }
}
