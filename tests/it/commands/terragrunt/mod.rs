//! The commands on Terragrunt units and stacks.

mod units;
