//! A parsed module together with the input variables that one call passes to it.
//!
//! Arguments can be large, and few sources depend on them. So they are evaluated only when a source
//! or version in a called module refers to a variable.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use crate::eval::{InputValue, ModuleInputs};
use crate::scan::{ModuleScan, ParsedModule, ScanError};

/// Values by the name of their variable.
type VariableValues = BTreeMap<String, InputValue>;

#[derive(Debug)]
pub(super) struct ModuleInstance {
    module: Arc<ParsedModule>,
    /// The module's inputs, without the values of `arguments`.
    inputs: ModuleInputs,
    /// The arguments of the call that leads to this module; `None` if no module calls it.
    arguments: Option<CallArguments>,
    /// The argument values of each `module` block in this module, evaluated on first use.
    passed: OnceLock<Vec<VariableValues>>,
}

/// The arguments of a call, which may not be evaluated yet.
#[derive(Debug)]
pub(super) struct CallArguments {
    pub(super) caller: Arc<ModuleInstance>,
    /// The position of the call in the caller's [`ModuleScan::module_calls`].
    pub(super) index: usize,
}

impl ModuleInstance {
    pub(super) fn new(
        module: Arc<ParsedModule>,
        inputs: ModuleInputs,
        arguments: Option<CallArguments>,
    ) -> Arc<Self> {
        Arc::new(Self { module, inputs, arguments, passed: OnceLock::new() })
    }

    /// Evaluates the sources and versions of this module's calls. Fails if a call is invalid.
    pub(super) fn scan(&self) -> Result<ModuleScan, ScanError> {
        match self.module.scan_without_variables(&self.inputs)? {
            Some(scan) => Ok(scan),
            None => self.module.scan(&self.complete_inputs()?),
        }
    }

    fn complete_inputs(&self) -> Result<ModuleInputs, ScanError> {
        let mut inputs = self.inputs.clone();
        if let Some(CallArguments { caller, index }) = &self.arguments {
            inputs.variables.clone_from(&caller.passed_values()?[*index]);
        }
        Ok(inputs)
    }

    fn passed_values(&self) -> Result<&[VariableValues], ScanError> {
        if let Some(passed) = self.passed.get() {
            return Ok(passed);
        }

        let passed = self.module.evaluate_arguments(&self.complete_inputs()?)?;
        Ok(self.passed.get_or_init(|| passed).as_slice())
    }
}
