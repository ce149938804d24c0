//! Runs the event of one cell, and compares the applied marks with the module lock.

use std::fs;

use provender_test_support::Outcome;

use super::cell::{Cell, Event, Source};
use super::checkout::{CALL_NAMES, MatrixCheckout, Tools};
use super::repair::{apply_once, apply_with_repairs};
use super::upstream::{DATA_FILE, Marks, Upstream};

/// The key of a unit's source in the module lock.
const UNIT_SOURCE: &str = "terragrunt-source";

/// What a plan writes into the data file.
const REBUILT: &str = "new";

/// The upstream and the checkout of one cell.
pub(super) struct Scenario<'s> {
    cell: &'s Cell,
    tools: &'s Tools,
    upstream: Upstream,
    pub(super) checkout: MatrixCheckout,
    /// The module lock of the first release.
    first_lock: String,
}

/// The output of one module.
struct Applied<'o> {
    key: &'static str,
    configuration: &'o str,
    data: &'o str,
    dir: &'o str,
}

impl<'s> Scenario<'s> {
    /// Publishes and locks the first release.
    pub(super) fn new(cell: &'s Cell, tools: &'s Tools) -> Self {
        let upstream = Upstream::new(cell.source);
        let checkout = MatrixCheckout::locked(tools, cell.runner, &upstream);
        let first_lock = checkout.module_lock();
        Self { cell, tools, upstream, checkout, first_lock }
    }

    /// Fails with the reason why the cell is wrong.
    pub(super) fn check(&mut self) -> Result<(), String> {
        match self.cell.event {
            Event::Nothing => return self.check_quiet(),
            Event::Plan => return self.check_rewritten_file(),
            Event::Upstream(change) => {
                // First with the locked package in the cache, then without.
                self.upstream.replace(change);
                self.check_locked_marks()?;
                self.checkout.forget_downloads();
            }
            Event::Pull(change) => {
                require_success(self.checkout.init())?;
                self.upstream.release(change);
                self.checkout.pull(self.tools, &self.upstream);
            }
            Event::Upgrade(change) => {
                require_success(self.checkout.init())?;
                self.upstream.replace(change);
                require_success(self.checkout.plain_upgrade())?;
            }
            Event::Restore(change) => {
                require_success(self.checkout.init())?;
                self.checkout.save_working_dir();

                self.upstream.release(change);
                self.checkout.pull(self.tools, &self.upstream);
                require_success(self.checkout.init())?;
                self.checkout.restore_working_dir();
            }
        }

        self.check_locked_marks()
    }

    fn check_locked_marks(&mut self) -> Result<(), String> {
        let outcome = apply_with_repairs(&mut self.checkout)?;
        self.compare_marks(&outcome)?;

        // Naming a file once is not enough.
        if names_data_file(&outcome) {
            let repeated = require_success(apply_once(&mut self.checkout)?)?;
            self.compare_marks(&repeated)?;
        }
        Ok(())
    }

    fn check_quiet(&mut self) -> Result<(), String> {
        for run in ["first", "second"] {
            let outcome = require_success(apply_once(&mut self.checkout)?)?;
            self.compare_marks(&outcome)?;

            let noise = ["warning:", "note:", "hint:", "error:", DATA_FILE];
            if noise.iter().any(|text| outcome.stderr.contains(text)) {
                return Err(format!("the {run} run is not quiet"));
            }
        }

        Ok(())
    }

    fn check_rewritten_file(&mut self) -> Result<(), String> {
        // Only a provider can write during a plan, so the test writes in its place.
        let outcome = require_success(apply_once(&mut self.checkout)?)?;
        for module in self.applied(&outcome)? {
            // The files from Terragrunt's store are read-only.
            let file = self.checkout.real_path(module.dir).join(DATA_FILE);
            if file.metadata().is_ok_and(|file| file.permissions().readonly()) {
                fs::remove_file(&file).unwrap();
            }
            fs::write(file, REBUILT).unwrap();
        }

        for run in ["first", "second"] {
            let outcome = require_success(apply_once(&mut self.checkout)?)?;
            if let Some(module) =
                self.applied(&outcome)?.iter().find(|module| module.data != REBUILT)
            {
                return Err(format!("the {run} run loses what a plan wrote in `{}`", module.key));
            }
            if !names_data_file(&outcome) {
                return Err(format!("the {run} run does not name what a plan wrote"));
            }
        }

        Ok(())
    }

    fn compare_marks(&self, outcome: &Outcome) -> Result<(), String> {
        let lock = self.checkout.module_lock();
        for Applied { key, configuration, data, .. } in self.applied(outcome)? {
            let is_first = locked_hash(&lock, key) == locked_hash(&self.first_lock, key);
            let locked = if is_first { Marks::FIRST } else { self.upstream.newest };

            if configuration != locked.configuration {
                return Err(format!("`{key}` applies configuration that is not locked"));
            }
            if data != locked.data && !(self.is_naming_enough(key) && names_data_file(outcome)) {
                return Err(format!("`{key}` applies a data file that is not locked"));
            }
        }

        Ok(())
    }

    /// Whether no commit or record shows that `key` is another package. A clone has its commit, the
    /// manifest has a registry module's version, and a restored directory has our records.
    fn is_naming_enough(&self, key: &str) -> bool {
        matches!(self.cell.event, Event::Upgrade(_))
            && self.cell.source == Source::Archive
            && key != UNIT_SOURCE
    }

    /// The outputs of all modules, as `apply` has printed them.
    fn applied<'o>(&self, outcome: &'o Outcome) -> Result<Vec<Applied<'o>>, String> {
        let read = |key: &'static str| {
            let start = format!("{} = ", if key == UNIT_SOURCE { "marks" } else { key });
            let value = outcome.stdout.lines().find_map(|line| line.strip_prefix(&start))?;
            let mut words = value.trim_matches('"').splitn(3, ' ');
            Some(Applied {
                key,
                configuration: words.next()?,
                data: words.next()?,
                dir: words.next()?,
            })
        };

        let unit = self.cell.runner.is_terragrunt().then_some(UNIT_SOURCE);
        let modules: Option<_> = unit.into_iter().chain(CALL_NAMES).map(read).collect();
        modules.ok_or_else(|| format!("an output is missing:\n{}", outcome.stdout))
    }
}

fn require_success(outcome: Outcome) -> Result<Outcome, String> {
    if outcome.code == 0 { Ok(outcome) } else { Err("a command fails without cause".to_owned()) }
}

fn names_data_file(outcome: &Outcome) -> bool {
    outcome.stderr.contains(DATA_FILE)
}

/// The hash of `key` in the text of a module lock, read independently of the code under test.
fn locked_hash(lock: &str, key: &str) -> String {
    let body = hcl_edit::parser::parse_body(lock).unwrap();
    let mut packages = body.get_blocks("package");
    let entry = packages.find(|package| package.body.blocks().any(|call| call.has_labels(&[key])));
    let entry = entry.unwrap();
    entry.body.get_attribute("hash").unwrap().value.as_str().unwrap().to_owned()
}
