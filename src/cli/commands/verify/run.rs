//! The steps of `verify`: check, repair and check again with `--fix`, report.

use std::path::Path;

use crate::cli::args::{has_file_access, truncate_url};
use crate::cli::commands::verify::args::VerifyArgs;
use crate::cli::commands::verify::fix::Fixer;
use crate::cli::commands::verify::target::VerifyTarget;
use crate::cli::print_summary::report_verification;
use crate::cli::session::{Session, parse_platforms};
use crate::diagnostic::{Diagnostic, ExitCode, hint};
use crate::mirror::MissingPackages;
use crate::report::{FixState, VerifyReport};

impl VerifyArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        if let Some(mirror) = self.mirror.as_ref().filter(|it| self.fix && !has_file_access(it)) {
            return Err(ExitCode::Usage.error(format!("`--fix` cannot repair `{}`, because it is a URL", truncate_url(mirror))).hint(hint!("on the server, run ", retry["verify", "--mirror", "DIR", "--fix"], " with the directory that it serves")));
        }
        let target = self.resolve_target(session).await?;
        if self.keys.expired_keys.is_some() && !self.fix && !target.has_signatures() {
            return Err(ExitCode::Usage
                .error("`--expired-keys` has no effect here, because no signatures are checked")
                .hint(hint!(
                    "signatures are checked by ",
                    ["verify", "--mirror", "DIR"],
                    " and ",
                    ["verify", "--registry"]
                )));
        }
        let reporter = session.reporter();
        let mut verification = self.verify_consistently(session, &target, &reporter).await?;
        if self.fix && verification.is_fixable() {
            let fixer = Fixer { session, rules: self.trust_policy(session)?, reporter: &reporter };
            let failures = self.repair(&fixer, &target, &verification).await?;
            let after = self.verify_consistently(session, &target, &reporter).await?;
            verification = after.after_fix(&verification);
            verification.summary.failures.extend(failures);
        }
        if !target.is_repairable() {
            verification.fix_state = FixState::Unavailable;
        }
        verification.is_recursive = self.recursive;
        drop(reporter);
        Ok(report_verification(session, "verify", &verification))
    }

    async fn repair(
        &self,
        fixer: &Fixer<'_>,
        target: &VerifyTarget<'_>,
        verification: &VerifyReport,
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        match target {
            VerifyTarget::Installed(modules) => {
                let platforms = parse_platforms(&self.platform)?;
                fixer.reinstall(modules, &platforms, verification).await
            }
            VerifyTarget::Mirror(store) => {
                fixer.repair_mirror(store, MissingPackages::Recorded, verification).await
            }
            VerifyTarget::Locks(_, mirror) if has_file_access(mirror) => {
                let store = fixer.session.existing_mirror(Path::new(mirror))?;
                fixer.repair_mirror(&store, MissingPackages::All, verification).await
            }
            // Mirrors and registries on other servers cannot be repaired from here.
            VerifyTarget::Locks(..) | VerifyTarget::Published(..) => Ok(Vec::new()),
        }
    }
}
