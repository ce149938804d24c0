//! Renders lock files exactly as the tools write them (facts/providers 5.8).

use std::fmt::{self, Display, Formatter, Write};

use provender_foundation::address::{ProviderAddr, Tool};
use provender_foundation::hcl::{find_conflict_marker, leading_comments};

use crate::lockfile::providers::locks::{ProviderLock, ProviderLocks};

/// The start of the comment that names the command which writes the file.
const HEADER_PREFIX: &str = "# This file is maintained automatically by ";

impl ProviderLocks {
    /// The exact text that `tool` would write, with the other blocks as they were read.
    pub fn render(&self, tool: Tool) -> String {
        self.render_for_command(&format!("{} init", tool.name()))
    }

    /// The text for a Terraform Stack, whose locks have no constraints.
    pub fn render_for_stack(&self) -> String {
        self.render_for_command("terraform stacks providers lock")
    }

    /// The text as `command` writes it, which names itself in the first line.
    fn render_for_command(&self, command: &str) -> String {
        let mut text = format!("{HEADER_PREFIX}\"{command}\".\n");
        text.push_str("# Manual edits may be lost in future updates.\n");
        text.push_str(&self.other_blocks.before);

        for (addr, lock) in &self.providers {
            let nested = self.other_blocks.nested.get(addr);
            let nested = nested.filter(|(version, _)| *version == lock.version);
            let nested = nested.map_or("", |(_, text)| text);
            text.push_str(&LockBlock { addr, lock, nested }.to_string());
        }

        text + &self.other_blocks.after
    }
}

/// The command that has written the file according to `line`, whatever the spacing around it.
fn header_command(line: &str) -> Option<String> {
    let words: Vec<_> = line.trim_start().strip_prefix('#')?.split_whitespace().collect();
    let line = format!("# {}", words.join(" "));
    line.strip_prefix(HEADER_PREFIX)?.split('"').nth(1).map(str::to_owned)
}

/// Whether `line` names the command that has written the file.
pub(crate) fn is_header(line: &str) -> bool {
    header_command(line).is_some()
}

/// The tool that wrote `text` according to the comments at its top, or `None` if it was neither.
pub fn parse_header_tool(text: &str) -> Option<Tool> {
    let before_conflict = &text[..find_conflict_marker(text).unwrap_or(text.len())];
    let command = leading_comments(before_conflict).lines().find_map(header_command)?;
    Tool::ALL.into_iter().find(|tool| command.strip_suffix(" init") == Some(tool.name()))
}

/// A block with the blank line before it. The equals signs of `version` and `constraints` are
/// aligned.
struct LockBlock<'l> {
    addr: &'l ProviderAddr,
    lock: &'l ProviderLock,
    /// The unknown arguments and nested blocks, which are written back unchanged.
    nested: &'l str,
}

impl Display for LockBlock<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let version = HclString(self.lock.version.to_string());
        writeln!(f, "\nprovider {} {{", HclString(self.addr.to_string()))?;
        if self.lock.constraints.is_empty() {
            writeln!(f, "  version = {version}")?;
        } else {
            let constraints = HclString(self.lock.constraints.to_string());
            writeln!(f, "  version     = {version}\n  constraints = {constraints}")?;
        }

        let hashes = self.lock.sorted_hashes();
        if !hashes.is_empty() {
            writeln!(f, "  hashes = [")?;
            for hash in hashes {
                writeln!(f, "    {},", HclString(hash.as_str()))?;
            }
            writeln!(f, "  ]")?;
        }

        writeln!(f, "{}}}", self.nested)
    }
}

/// A string in HCL quotes.
pub(crate) struct HclString<T>(pub(crate) T);

impl<T: AsRef<str>> Display for HclString<T> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_char('"')?;

        let mut chars = self.0.as_ref().chars().peekable();
        while let Some(c) = chars.next() {
            match c {
                '\n' => f.write_str("\\n"),
                '\r' => f.write_str("\\r"),
                '\t' => f.write_str("\\t"),
                '"' | '\\' => write!(f, "\\{c}"),
                // The start of a template is escaped by doubling its first character.
                '$' | '%' if chars.peek() == Some(&'{') => write!(f, "{c}{c}"),
                c if is_printable(c) => f.write_char(c),
                c if u32::from(c) > 0xffff => write!(f, "\\U{:08x}", u32::from(c)),
                c => write!(f, "\\u{:04x}", u32::from(c)),
            }?;
        }

        f.write_char('"')
    }
}

/// Whether the tools write the character unchanged. This is exact enough for the characters in
/// hashes and names.
fn is_printable(c: char) -> bool {
    c == ' ' || !(c.is_control() || c.is_whitespace())
}

#[cfg(test)]
mod tests {
    use provender_foundation::hcl::{Constant, parse_expression};

    use super::*;

    #[test]
    fn strings_are_quoted_so_that_they_read_back() {
        let cases = [
            ("a\"b\\c", r#""a\"b\\c""#),
            ("a${b}%{c}$d", r#""a$${b}%%{c}$d""#),
            ("\n\r\t\u{1}\u{a0}é", "\"\\n\\r\\t\\u0001\\u00a0é\""),
        ];

        for (text, quoted) in cases {
            assert_eq!(HclString(text).to_string(), quoted);
            let expression = parse_expression(quoted).unwrap();
            assert_eq!(Constant::evaluate(&expression), Constant::String(text.to_owned()));
        }
    }

    #[test]
    fn header_identifies_the_tool() {
        for tool in [Tool::Terraform, Tool::Tofu] {
            assert_eq!(parse_header_tool(&ProviderLocks::default().render(tool)), Some(tool));
        }

        assert_eq!(parse_header_tool("# by hand\n"), None);
        assert_eq!(parse_header_tool(""), None);
    }
}
