//! What is locked is what runs (promise 4), for each runner, source and event.
//!
//! The real tool's outputs say what ran. In each cell the locked marks are applied, or the command
//! fails, fails again when it is repeated, and is repaired by its hints.

mod cell;
mod checkout;
mod repair;
mod scenario;
mod upstream;

use std::env;

use provender_test_support::terraform;
use provender_test_support::terraform::find_terragrunt;

use cell::Cell;
use checkout::Tools;
use scenario::Scenario;

/// The cells that run unless `PROVENDER_MATRIX` selects others. Each runner, source and event occurs.
const DEFAULT_CELLS: &str = "
    install/branch/upgrade-data
    install/archive/upgrade-data
    install/archive/pull-data
    install/tag/upstream-data
    exec/registry/pull-both
    exec/commit/restore-data
    exec/tag/upgrade-both
    unit/archive/plan
    unit-subdir/registry/upstream-data
    unit-download/commit/nothing
    unit-subdir-download/tag/upstream-both
    stack/branch/restore-both
";

#[test]
fn locked_marks_are_applied_or_a_hint_repairs_the_failure() {
    let name = env::var("PROVENDER_MATRIX_TOOL").unwrap_or_else(|_| "terraform".to_owned());
    let Some(tool) = terraform::all().into_iter().find(|tool| tool.name == name) else { return };
    let Some(terragrunt) = find_terragrunt() else { return };
    let tools = Tools { tool, terragrunt };
    let cells = selected_cells();

    let mut wrong = 0;
    for cell in &cells {
        let mut scenario = Scenario::new(cell, &tools);
        if let Err(reason) = scenario.check() {
            println!("wrong: {cell}: {reason}\n{}", scenario.checkout.transcript);
            wrong += 1;
        }
    }

    println!("{wrong} of {} cells are wrong", cells.len());
    assert_eq!(wrong, 0, "the wrong cells are listed above");
}

fn selected_cells() -> Vec<Cell> {
    let selection = env::var("PROVENDER_MATRIX").unwrap_or_else(|_| DEFAULT_CELLS.to_owned());
    let mut cells = Cell::all();
    for pattern in selection.split_whitespace() {
        assert!(cells.iter().any(|cell| cell.matches(pattern)), "no cell matches `{pattern}`");
    }

    cells.retain(|cell| selection.split_whitespace().any(|pattern| cell.matches(pattern)));
    assert!(!cells.is_empty(), "PROVENDER_MATRIX is empty");
    cells
}
