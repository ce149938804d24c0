//! Renders the README, inputs, outputs, providers and submodules of a module.
//!
//! Rows have ids such as `input_NAME`, to which the tables of `terraform-docs` link.

use std::collections::BTreeSet;

use maud::{Markup, html};

use provender_configuration::{DeclaredValue, ModuleInterface};

use crate::page::module::contents::{ModuleContents, Readme};
use crate::page::module::links::ReadmeLinks;
use crate::page::module::markdown;
use crate::page::widgets::{prose, query_link};

/// The size limit for the HTML of one section, which is copied into each response.
const MAX_SECTION_BYTES: usize = 2 << 20;

/// The rendered documentation of one directory.
#[derive(Default)]
pub(super) struct Documentation {
    sections: Vec<Section>,
    /// Why inputs, outputs or providers may be missing.
    problem: Option<String>,
    pub(super) submodules: BTreeSet<String>,
}

struct Section {
    title: &'static str,
    /// The number of rows, if the section is a list.
    count: Option<usize>,
    body: Markup,
}

impl Documentation {
    /// Renders the sections for `contents`. `directory` is the path of a submodule, or empty for
    /// the module itself.
    pub(super) fn new(contents: ModuleContents, version: &str, directory: &str) -> Self {
        let links = ReadmeLinks { version, directory, submodules: &contents.submodules };
        let ids = page_ids(contents.interface.as_ref());
        let mut sections = vec![readme(&contents.readme, &links, ids)];

        let problem = if let Some(interface) = contents.interface {
            sections.extend([
                inputs(&interface, &links),
                outputs(&interface, &links),
                providers(&interface),
            ]);
            interface.problem
        } else {
            Some("The configuration is too large to show.".to_owned())
        };

        Self { sections, problem, submodules: contents.submodules }
    }

    /// The approximate memory size of this documentation, in bytes.
    pub(super) fn size(&self) -> usize {
        let bodies = self.sections.iter().map(|section| &section.body.0);
        bodies.chain(&self.problem).chain(&self.submodules).map(String::len).sum()
    }

    /// Renders a table of contents and all sections.
    pub(super) fn render(&self, version: &str) -> Markup {
        let submodules = &self.submodules;
        let links = (!submodules.is_empty()).then(|| submodule_links(version, submodules));
        let sections: Vec<&Section> = self.sections.iter().chain(&links).collect();

        html! {
            @if let Some(problem) = &self.problem {
                section.notice.warn {
                    h2 { "This documentation may be incomplete" }
                    p { (prose(problem)) }
                }
            }
            nav.tabs.contents aria-label="Contents" {
                @for part in &sections { a href={ "#" (part.id()) } { (part.label()) } }
                a href="#list" { "Versions" }
            }
            @for part in &sections {
                section id=(part.id()) { h2 { (part.label()) } (part.body) }
            }
        }
    }
}

impl Section {
    fn list(title: &'static str, rows: &mut dyn ExactSizeIterator<Item = Markup>) -> Self {
        let count = rows.len();

        let mut items = html! {};
        for row in rows {
            if items.0.len() + row.0.len() > MAX_SECTION_BYTES {
                return Self { title, count: Some(count), body: remark("Too large to show.") };
            }
            items.0.push_str(&row.0);
        }

        let body = html! {
            @if count == 0 { (remark("None.")) } @else { ul.card.values { (items) } }
        };
        Self { title, count: Some(count), body }
    }

    /// The HTML id. It contains a period, so that it cannot collide with a README heading.
    fn id(&self) -> String {
        format!("module.{}", self.title.to_lowercase())
    }

    fn label(&self) -> Markup {
        html! {
            (self.title)
            @if let Some(count) = self.count { " " span.count { (count) } }
        }
    }
}

/// The ids of the page's own parts.
fn page_ids(interface: Option<&ModuleInterface>) -> BTreeSet<String> {
    let sections = ["readme", "inputs", "outputs", "providers", "submodules"];
    let mut ids = BTreeSet::from(sections.map(|name| format!("module.{name}")));
    ids.insert("list".to_owned());

    if let Some(interface) = interface {
        ids.extend(interface.inputs.keys().map(|name| format!("input_{name}")));
        ids.extend(interface.outputs.keys().map(|name| format!("output_{name}")));
        ids.extend(interface.providers.keys().map(|addr| format!("provider_{}", addr.ty())));
    }
    ids
}

fn readme(readme: &Readme, links: &ReadmeLinks<'_>, page_ids: BTreeSet<String>) -> Section {
    let too_large = || remark("The README is too large to show.");
    let body = match readme {
        Readme::Missing => remark("This module has no README."),
        Readme::TooLarge => too_large(),
        Readme::Markdown(text) => markdown::to_html(text, links, page_ids)
            .filter(|content| content.0.len() <= MAX_SECTION_BYTES)
            .map_or_else(too_large, |content| html! { article.card.readme { (content) } }),
    };

    Section { title: "README", count: None, body }
}

/// Renders the module's input variables, with the required variables first.
fn inputs(interface: &ModuleInterface, links: &ReadmeLinks<'_>) -> Section {
    let mut inputs: Vec<_> = interface.inputs.iter().collect();
    inputs.sort_by_key(|(_, input)| input.default.is_some());

    let mut rows = inputs.into_iter().map(|(name, input)| input_row(name, input, links));
    Section::list("Inputs", &mut rows)
}

fn input_row(name: &str, value: &DeclaredValue, links: &ReadmeLinks<'_>) -> Markup {
    let id = format!("input_{name}");

    html! {
        li id=(id) {
            div.badges {
                (row_name(&id, name, value))
                @if value.default.is_none() { span.badge.warn { "required" } }
            }
            (description(value, links))
            dl {
                div { dt { "Type" } dd { code { (value.ty.as_deref().unwrap_or("any")) } } }
                @if let Some(expression) = &value.default {
                    div {
                        dt { "Default" }
                        dd { @if value.is_sensitive { "hidden" } @else { code { (expression) } } }
                    }
                }
            }
        }
    }
}

fn outputs(interface: &ModuleInterface, links: &ReadmeLinks<'_>) -> Section {
    let mut rows = interface.outputs.iter().map(|(name, value)| {
        let id = format!("output_{name}");
        html! { li id=(id) { div.badges { (row_name(&id, name, value)) } (description(value, links)) } }
    });

    Section::list("Outputs", &mut rows)
}

fn providers(interface: &ModuleInterface) -> Section {
    let mut rows = interface.providers.iter().map(|(addr, constraints)| {
        let versions = constraints.to_string();
        html! {
            li.badges id={ "provider_" (addr.ty()) } {
                span.key { (addr.for_display(ModuleInterface::TOOL)) }
                span.badge.version { @if versions.is_empty() { "any version" } @else { (versions) } }
            }
        }
    });

    Section::list("Providers", &mut rows)
}

fn submodule_links(version: &str, submodules: &BTreeSet<String>) -> Section {
    let mut rows = submodules.iter().map(|path| {
        let link = query_link(&[("version", version), ("submodule", path.as_str())]);
        html! { li { a.key href=(link) { (path) } } }
    });

    Section::list("Submodules", &mut rows)
}

fn row_name(id: &str, name: &str, value: &DeclaredValue) -> Markup {
    html! {
        a.key href={ "#" (id) } { (name) }
        @if value.is_sensitive { span.badge.plain { "sensitive" } }
    }
}

fn description(value: &DeclaredValue, links: &ReadmeLinks<'_>) -> Markup {
    let text = value.description.as_deref().unwrap_or_default();
    html! { @if let Some(content) = markdown::description_to_html(text, links) { div.description { (content) } } }
}

fn remark(text: &str) -> Markup {
    html! { p.remark { (text) } }
}
