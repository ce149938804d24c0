//! Tells the git commands with which Terragrunt downloads a source from those of the user.
//!
//! Git's own conditions cannot do that: Terragrunt's store lists the refs of a source while it is in
//! the user's checkout, and that checkout may be of the very same repository. The arguments
//! only show what a command needs; the server decides where that comes from.

use std::path::Path;

use provender_foundation::address::GitRef;

use super::WantedRefs;

/// The options of Terragrunt's calls that have their value in the next argument.
const OPTIONS_WITH_VALUE: [&str; 4] = ["--depth", "--filter", "--branch", "-b"];

/// What the current directory of a call is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum GitDir {
    /// The top of a clone that does not contain the start of the run.
    Clone,
    /// A repository without a working tree, as in Terragrunt's store.
    Bare,
    Other,
}

impl GitDir {
    /// Both paths are canonical. Blocks the thread.
    pub(super) fn find(dir: &Path, start_dir: &Path) -> Self {
        if start_dir.starts_with(dir) {
            Self::Other
        } else if dir.join(".git").is_dir() {
            Self::Clone
        } else if dir.join("HEAD").is_file() && dir.join("objects").is_dir() {
            Self::Bare
        } else {
            Self::Other
        }
    }
}

/// What a download does, besides contacting its repository.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum DownloadStep<'a> {
    /// Lists refs, or fetches them.
    Fetch,
    /// Makes a clone in this directory.
    Clone(&'a Path),
    /// Looks for a ref in a clone, which may lack it if it has come from the mirror.
    Resolve,
    Submodules,
}

/// A git command of the form that Terragrunt uses for a source.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct GitDownload<'a> {
    pub(super) step: DownloadStep<'a>,
    /// The address of the repository; `None` for the clone's remote `origin`.
    pub(super) url: Option<&'a str>,
    pub(super) refs: WantedRefs,
}

impl<'a> GitDownload<'a> {
    /// `None` for any other command. A `run_cmd` of `git ls-remote URL REF`, or of a clone into an
    /// absolute path, has the same form, and so counts as a download.
    pub(super) fn parse(mut args: &[&'a str], dir: GitDir) -> Option<Self> {
        while let ["-c", _, rest @ ..] = args {
            args = rest;
        }
        let (&command, args) = args.split_first()?;
        let (operands, branch) = split_options(args);

        let (step, url, name) = match (command, dir, operands.as_slice()) {
            ("ls-remote", _, &[url, name, ..]) | ("fetch", GitDir::Bare, &[url, name, ..]) => {
                (DownloadStep::Fetch, Some(url), name)
            }
            ("clone", _, &[url, dest]) if Path::new(dest).is_absolute() => {
                (DownloadStep::Clone(Path::new(dest)), Some(url), branch.unwrap_or_default())
            }
            ("fetch" | "pull", GitDir::Clone, [] | ["origin"]) => (DownloadStep::Fetch, None, ""),
            ("fetch" | "pull", GitDir::Clone, &["origin", name]) => {
                (DownloadStep::Fetch, None, name)
            }
            ("checkout", GitDir::Clone, &[name]) if args.len() == 1 && !name.is_empty() => {
                (DownloadStep::Resolve, None, name)
            }
            ("rev-parse", GitDir::Clone, &[name]) => {
                (DownloadStep::Resolve, None, name.strip_suffix("^{commit}")?)
            }
            ("submodule", GitDir::Clone, ["update"]) => (DownloadStep::Submodules, None, ""),
            _ => return None,
        };

        Some(Self { step, url, refs: wanted_refs(name) })
    }
}

/// The arguments that are not options, and the value of `--branch`.
fn split_options<'a>(args: &[&'a str]) -> (Vec<&'a str>, Option<&'a str>) {
    let mut operands = Vec::new();
    let mut branch = None;

    let mut args = args.iter().copied();
    while let Some(arg) = args.next() {
        if arg == "--" {
            operands.extend(args.by_ref());
        } else if OPTIONS_WITH_VALUE.contains(&arg) {
            let value = args.next();
            branch = if matches!(arg, "--branch" | "-b") { value } else { branch };
        } else if !arg.starts_with('-') {
            operands.push(arg);
        }
    }
    (operands, branch)
}

/// What a ref or a refspec asks the remote repository for.
fn wanted_refs(refspec: &str) -> WantedRefs {
    let name = refspec.trim_start_matches('+').split(':').next().unwrap_or_default();

    // All spellings of a branch or a tag take the same route.
    match GitRef::parse(name.strip_prefix("refs/remotes/origin/").unwrap_or(name)).name() {
        "" | "HEAD" => WantedRefs::Unnamed,
        name if name.contains('*') => WantedRefs::All,
        name => WantedRefs::One(name.to_owned()),
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    fn parse(line: &str, dir: GitDir) -> Option<(Option<&str>, WantedRefs)> {
        let args: Vec<_> = line.split(' ').collect();
        GitDownload::parse(&args, dir).map(|download| (download.url, download.refs))
    }

    #[test]
    fn downloads_of_terragrunt_are_recognized() {
        use WantedRefs::{All, Unnamed};
        let v1 = || WantedRefs::One("v1".to_owned());

        for (line, dir, url, refs) in [
            ("ls-remote URL v1", GitDir::Other, Some("URL"), v1()),
            ("ls-remote --symref -- URL HEAD", GitDir::Other, Some("URL"), Unnamed),
            ("clone URL /cache/a", GitDir::Other, Some("URL"), Unnamed),
            ("clone --depth 1 --branch v1 -- URL /a", GitDir::Other, Some("URL"), v1()),
            ("fetch --depth 1 --no-tags -- URL v1", GitDir::Bare, Some("URL"), v1()),
            ("-c gc.auto=0 fetch --filter tree:0 URL +v1:pin", GitDir::Bare, Some("URL"), v1()),
            ("fetch -- URL refs/heads/v1", GitDir::Bare, Some("URL"), v1()),
            ("fetch -- URL +refs/tags/v1:refs/tags/v1", GitDir::Bare, Some("URL"), v1()),
            ("fetch -- URL +refs/*:refs/*", GitDir::Bare, Some("URL"), All),
            ("fetch URL refs/heads/*:a/* refs/tags/*:b/*", GitDir::Bare, Some("URL"), All),
            ("fetch --tags", GitDir::Clone, None, Unnamed),
            ("pull origin --depth 1 --ff-only -- v1", GitDir::Clone, None, v1()),
            ("checkout v1", GitDir::Clone, None, v1()),
            ("rev-parse --verify refs/remotes/origin/v1^{commit}", GitDir::Clone, None, v1()),
            ("submodule update --init --recursive --depth 1", GitDir::Clone, None, Unnamed),
        ] {
            assert_eq!(parse(line, dir), Some((url, refs)), "{line}");
        }
    }

    #[test]
    fn other_commands_are_left_alone() {
        for (line, dir) in [
            ("fetch --tags", GitDir::Other),
            ("fetch URL main", GitDir::Other),
            ("pull origin main", GitDir::Other),
            ("ls-remote URL", GitDir::Other),
            ("clone URL relative", GitDir::Other),
            ("push origin main", GitDir::Clone),
            ("checkout -- main.tf", GitDir::Clone),
            ("rev-parse --short main", GitDir::Clone),
            ("-C /a fetch origin", GitDir::Clone),
        ] {
            assert_eq!(parse(line, dir), None, "{line}");
        }
    }
}
