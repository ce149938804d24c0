//! Converts JSON syntax to blocks and arguments (facts/modules 5.4).
//!
//! JSON has no blocks. The schema defines which names are blocks and how many levels are labels.
//! Each level can be an object or a list of objects, and duplicate keys are all kept. `"//"` is a
//! comment in bodies, but not among labels. `null` is not a block, except in a list, where it is an
//! empty one.

use std::collections::HashSet;
use std::sync::Arc;

use serde_json::value::RawValue;

use provender_foundation::diagnostic::{Location, Position};
use provender_foundation::hcl::{Constant, Expression, MAX_VALUE_DEPTH};
use provender_foundation::json::{json_items, json_members};
use provender_foundation::text::PartCount;

use crate::eval::{ExpressionText, JsonStringMode};
use crate::scan::problem::{ConfigProblem, ConfigProblems, escape_for_message};
use crate::scan::schema::{BlockSchema, BodySchema};
use crate::scan::source_file::SourceFile;
use crate::scan::syntax::{Attribute, Block, Content};
use crate::scan::unknown_block::{SourceArguments, UnknownBlock};

const COMMENT: &str = "//";

/// The maximum length of a label in bytes. Each block below a label stores a copy of the label.
const MAX_LABEL_LEN: usize = 1000;

/// Reads a file. Problems are added to `problems`, and the valid rest is returned.
pub(super) fn read(
    file: &SourceFile,
    schema: &'static BodySchema,
    problems: &mut ConfigProblems,
) -> Content {
    let parts = PartCount::default();
    let root = match serde_json::from_str::<&RawValue>(file.text()) {
        Ok(root) => RawJson { file, parts: &parts, raw: root.get() },
        Err(error) => {
            let location =
                file.location_at(Position { line: error.line(), column: error.column() });
            problems.push(ConfigProblem::new(&location, format!("syntax error: {error}")));
            return Content::default();
        }
    };

    let mut reader = JsonReader { problems, parts: &parts };
    let bodies = reader.objects(root, "the file");
    let content = reader.content(&bodies, schema, JsonStringMode::Literal);

    if let Err(error) = parts.check() {
        problems.push(ConfigProblem::new(&root.location(), error.to_string()));
        return Content::default();
    }
    content
}

/// Receives the keys that lead to a value, its text if it is a string, and its byte offset.
type StringVisitor<'v> = dyn FnMut(&[&str], &str, usize) + 'v;

/// Calls `visit` for each scalar of a valid file, outside of comments.
pub(super) fn visit_strings(file: &SourceFile, visit: &mut StringVisitor<'_>) {
    let root = RawJson { file, parts: &PartCount::default(), raw: file.text().trim_start() };
    root.visit_strings(&[], 0, visit);
}

/// A value that has not been parsed yet. It is a slice of the file's text, so its location is
/// known.
#[derive(Clone, Copy)]
struct RawJson<'f> {
    file: &'f SourceFile,
    parts: &'f PartCount,
    raw: &'f str,
}

impl RawJson<'_> {
    fn offset(self) -> usize {
        self.raw.as_ptr().addr() - self.file.text().as_ptr().addr()
    }

    fn location(self) -> Location {
        self.file.location(self.offset())
    }

    fn visit_strings(self, path: &[&str], depth: usize, visit: &mut StringVisitor<'_>) {
        if depth > MAX_VALUE_DEPTH {
            return;
        }

        if let Some(members) = self.members() {
            for (key, member) in members.iter().filter(|(key, _)| key != COMMENT) {
                member.visit_strings(&[path, &[key.as_str()]].concat(), depth + 1, visit);
            }
        } else if let Some(items) = self.items() {
            for item in items {
                item.visit_strings(path, depth + 1, visit);
            }
        } else {
            let text: String = serde_json::from_str(self.raw).unwrap_or_default();
            visit(path, &text, self.offset());
        }
    }

    fn is_null(self) -> bool {
        self.raw == "null"
    }

    /// The members, including duplicate keys, or `None` if this is not an object.
    fn members(self) -> Option<Vec<(String, Self)>> {
        let pairs = json_members(self.raw.as_bytes(), self.parts).ok()?;
        Some(
            pairs.into_iter().map(|(key, raw)| (key, RawJson { raw: raw.get(), ..self })).collect(),
        )
    }

    /// The items, or `None` if this is not a list.
    fn items(self) -> Option<Vec<Self>> {
        let items = json_items(self.raw.as_bytes(), self.parts).ok()?;
        Some(items.into_iter().map(|raw| RawJson { raw: raw.get(), ..self }).collect())
    }
}

struct JsonReader<'r> {
    problems: &'r mut ConfigProblems,
    parts: &'r PartCount,
}

impl JsonReader<'_> {
    fn report(&mut self, location: &Location, text: String) {
        // Beyond the limit, valid objects and lists cannot be read either.
        if self.parts.check().is_ok() {
            self.problems.push(ConfigProblem::new(location, text));
        }
    }

    /// The members of an object, or of each object in a list.
    fn objects<'f>(
        &mut self,
        json: RawJson<'f>,
        what: &str,
    ) -> Vec<(RawJson<'f>, Vec<(String, RawJson<'f>)>)> {
        if json.is_null() {
            return Vec::new();
        }

        let candidates = json.items().unwrap_or_else(|| vec![json]);

        let mut objects = Vec::new();
        for candidate in candidates {
            if let Some(members) = candidate.members().or(candidate.is_null().then(Vec::new)) {
                objects.push((candidate, members));
            } else {
                let what = escape_for_message(what);
                let text = format!("`{what}` must be an object or a list of objects");
                self.report(&candidate.location(), text);
            }
        }

        objects
    }

    /// The content of several bodies that are merged into one.
    fn content(
        &mut self,
        bodies: &[(RawJson<'_>, Vec<(String, RawJson<'_>)>)],
        schema: &'static BodySchema,
        strings: JsonStringMode,
    ) -> Content {
        let mut content = Content::default();
        let mut seen = HashSet::new();
        let members = bodies.iter().flat_map(|(_, members)| members);
        for (name, json) in members.filter(|(name, _)| name != COMMENT) {
            if let Some(block) = schema.block(name) {
                self.blocks(*json, block, &mut Vec::new(), &mut content.blocks);
            } else if schema.includes(name) {
                if !seen.insert(name.as_str()) {
                    self.report(
                        &json.location(),
                        format!("`{}` appears twice", escape_for_message(name)),
                    );
                }

                let value = if schema.is_eager(name) {
                    self.value(*json, strings, 0)
                } else {
                    Constant::Dynamic
                };
                let text = ExpressionText::Json(Arc::from(json.raw), strings);
                content.attributes.push(Attribute::new(name.clone(), value, text, json.location()));
            } else if schema.is_unknown_block(name) {
                content.unknown_blocks.push(UnknownBlock {
                    kind: name.clone(),
                    sources: SourceArguments::in_value(
                        &self.value(*json, JsonStringMode::Literal, 0),
                        0,
                    ),
                    location: json.location(),
                });
            }
        }

        content
    }

    /// Adds the blocks below `json`, which is nested inside `labels`. The recursion is limited by
    /// the schema.
    fn blocks(
        &mut self,
        json: RawJson<'_>,
        schema: &'static BlockSchema,
        labels: &mut Vec<String>,
        blocks: &mut Vec<Arc<Block>>,
    ) {
        for (object, members) in
            self.objects(json, labels.last().map_or(schema.kind, |label| label))
        {
            let is_body = schema.is_label_optional
                && members.iter().any(|(name, _)| schema.body.includes(name));
            if labels.len() < schema.labels && !is_body {
                for (label, inner) in members {
                    if label.len() > MAX_LABEL_LEN {
                        let text = format!("a name has more than {MAX_LABEL_LEN} bytes");
                        self.report(&inner.location(), text);
                        continue;
                    }

                    labels.push(label);
                    self.blocks(inner, schema, labels, blocks);
                    labels.pop();
                }
                continue;
            }

            // The block copies its labels, so they count again.
            if self.parts.add(labels.len()).is_err() {
                return;
            }

            let location = object.location();
            let content = self.content(&[(object, members)], &schema.body, schema.json);
            blocks.push(Arc::new(Block {
                kind: schema.kind,
                labels: labels.clone(),
                content,
                location,
            }));
        }
    }

    fn value(&mut self, json: RawJson<'_>, strings: JsonStringMode, depth: usize) -> Constant {
        if depth > MAX_VALUE_DEPTH {
            return Constant::Dynamic;
        }

        if let Some(members) = json.members() {
            let members = members.into_iter().filter(|(key, _)| key != COMMENT);
            let members = members.map(|(key, inner)| (key, self.value(inner, strings, depth + 1)));
            return Constant::Object(members.collect());
        }

        if let Some(items) = json.items() {
            let items = items.into_iter().map(|inner| self.value(inner, strings, depth + 1));
            return Constant::List(items.collect());
        }

        if self.parts.check().is_err() {
            return Constant::Dynamic;
        }
        scalar(json.raw, strings)
    }
}

fn scalar(raw: &str, strings: JsonStringMode) -> Constant {
    match (raw, serde_json::from_str::<String>(raw), strings) {
        ("null", _, _) => Constant::Null,
        ("true", _, _) => Constant::Bool(true),
        ("false", _, _) => Constant::Bool(false),
        (_, Ok(text), JsonStringMode::Literal) => Constant::String(text),
        (_, Ok(text), JsonStringMode::Templates) => Constant::from_template(&text),
        // An unpaired surrogate, which is valid JSON but not valid text.
        (_, Err(_), _) if raw.starts_with('"') => Constant::Dynamic,
        // Anything else must be a number, because the file is valid JSON.
        (number, Err(_), _) => Constant::evaluate(&Expression::Number(number.into())),
    }
}
