//! The steps of `verify`: check, repair and check again with `--fix`, report.

use crate::cli::commands::verify::args::VerifyArgs;
use crate::cli::commands::verify::fix::Fixer;
use crate::cli::commands::verify::target::VerifyTarget;
use crate::cli::output::Verbosity;
use crate::cli::print_summary::report_verification;
use crate::cli::session::{Session, parse_platforms};
use crate::diagnostic::{Diagnostic, ExitCode, hint};
use crate::mirror::verify::Repairs;
use crate::report::{FindingKind, FixState, VerifyReport};

impl VerifyArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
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
        let (mut verification, repairs) = self.check(session, &target, &reporter).await?;
        if self.fix && verification.is_fixable() {
            let fixer = Fixer { session, trust: self.trust_policy(session)?, reporter: &reporter };
            let failures = self.repair(&fixer, &target, &verification, repairs).await?;
            let (after, _) = self.check(session, &target, &reporter).await?;
            verification = after.after_fix(&verification);
            verification.summary.failures.extend(failures);
        }
        if !target.is_repairable() {
            verification.fix_state = FixState::Unavailable;
        }
        verification.is_recursive = session.settings.is_recursive;
        drop(reporter);
        let printer = &session.printer;
        let is_brief = !printer.is_json() && printer.verbosity() < Verbosity::Verbose;
        let has_missing = verification.remaining().any(|it| it.kind == FindingKind::Missing);
        if is_brief && has_missing && target.has_nothing_installed() {
            verification.findings.retain(|it| it.kind != FindingKind::Missing);
            verification.summary.failures.push(self.nothing_installed_error());
            if verification.findings.is_empty() {
                printer.errors(verification.summary.errors());
                return Ok(verification.exit_code());
            }
        }
        Ok(report_verification(session, "verify", &verification))
    }

    /// Stands for a finding about every locked package.
    fn nothing_installed_error(&self) -> Diagnostic {
        let option = if self.recursive { " --recursive" } else { "" };
        let message = format!("nothing is installed; run `provender install{option}` first");
        FindingKind::Missing.exit_code().error(message)
    }

    async fn repair(
        &self,
        fixer: &Fixer<'_>,
        target: &VerifyTarget,
        verification: &VerifyReport,
        repairs: Repairs,
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        match target {
            VerifyTarget::Installed(modules) => {
                let platforms = parse_platforms(&self.platform)?;
                fixer.reinstall(modules, &platforms, verification).await
            }
            VerifyTarget::Mirror(mirror) => fixer.repair_mirror(mirror, repairs).await,
            VerifyTarget::Locks { mirror: Some(mirror), .. } => {
                fixer.add_locked_packages(mirror, verification).await
            }
            // Mirrors and registries on other servers cannot be repaired from here.
            VerifyTarget::Locks { .. } | VerifyTarget::Published(..) => Ok(Vec::new()),
        }
    }
}
