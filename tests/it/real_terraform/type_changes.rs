//! For random types and values, `diff` names what Terraform newly refuses or drops.
//!
//! All strings of a case are at the same depth, so Terraform can refuse a value only for its shape or
//! for a missing attribute.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Write as _};

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

use provender_test_support::TestContext;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::repository::{commit_all, git_init};
use provender_test_support::terraform::{RealTool, find_without_tls};

const CASES: usize = 150;
const KEYS: [&str; 3] = ["a", "b", "c"];

#[derive(Clone, PartialEq)]
enum Type {
    Any,
    String,
    List(Box<Type>),
    Set(Box<Type>),
    Map(Box<Type>),
    Tuple(Vec<Type>),
    /// Each attribute with whether it is optional.
    Object(BTreeMap<&'static str, (Type, bool)>),
}

impl Type {
    fn random(rng: &mut StdRng, depth: usize) -> Self {
        let Some(depth) = depth.checked_sub(1) else { return Self::String };
        match rng.random_range(0..9) {
            0 => Self::List(Self::random(rng, depth).into()),
            1 => Self::Set(Self::random(rng, depth).into()),
            2 => Self::Tuple(vec![Self::random(rng, depth), Self::random(rng, depth)]),
            3 | 4 => Self::Map(Self::random(rng, depth).into()),
            _ => {
                let keys = random_keys(rng).into_iter();
                Self::Object(
                    keys.map(|key| (key, (Self::random(rng, depth), rng.random_bool(0.7))))
                        .collect(),
                )
            }
        }
    }

    /// A similar type.
    fn mutate(&self, rng: &mut StdRng, depth: usize) -> Self {
        if depth == 0 || rng.random_bool(0.15) {
            return Self::random(rng, depth);
        }

        match self {
            Self::Any | Self::String => self.clone(),
            Self::List(item) | Self::Set(item) if rng.random() => {
                Self::List(item.mutate(rng, depth - 1).into())
            }
            Self::List(item) | Self::Set(item) => Self::Set(item.mutate(rng, depth - 1).into()),
            Self::Map(member) => Self::Map(member.mutate(rng, depth - 1).into()),
            Self::Tuple(items) => {
                Self::Tuple(items.iter().map(|item| item.mutate(rng, depth - 1)).collect())
            }
            Self::Object(attributes) => {
                let mut changed = BTreeMap::new();
                for key in KEYS {
                    let ty = match attributes.get(key) {
                        Some((ty, _)) if rng.random_bool(0.8) => ty.mutate(rng, depth - 1),
                        None if rng.random_bool(0.2) => Self::random(rng, depth - 1),
                        Some(_) | None => continue,
                    };
                    changed.insert(key, (ty, rng.random_bool(0.85)));
                }
                Self::Object(changed)
            }
        }
    }

    /// A value that this type accepts. It may have attributes that the type drops.
    fn value(&self, rng: &mut StdRng, depth: usize) -> Value {
        let Some(depth) = depth.checked_sub(1) else { return json!("x") };

        let mut keys = random_keys(rng);
        match self {
            Self::List(_) | Self::Set(_) | Self::Tuple(_) => {
                return (0..2).map(|index| self.item(index).value(rng, depth)).collect();
            }
            Self::Object(attributes) => {
                keys.extend(
                    attributes
                        .iter()
                        .filter(|(_, (_, is_optional))| !is_optional)
                        .map(|(key, _)| key),
                );
            }
            Self::Any | Self::String | Self::Map(_) => {}
        }

        let members = keys.into_iter().map(|key| {
            let ty = self.member(key).cloned().unwrap_or_else(|| Self::random(rng, depth));
            (key, ty.value(rng, depth))
        });
        members.collect()
    }

    fn item(&self, index: usize) -> &Self {
        match self {
            Self::List(item) | Self::Set(item) => item,
            Self::Tuple(items) => &items[index],
            Self::Any | Self::String | Self::Map(_) | Self::Object(_) => &Self::Any,
        }
    }

    fn member(&self, key: &str) -> Option<&Self> {
        match self {
            Self::Map(member) => Some(member),
            Self::Object(attributes) => attributes.get(key).map(|(ty, _)| ty),
            Self::Any | Self::String | Self::List(_) | Self::Set(_) | Self::Tuple(_) => None,
        }
    }
}

impl fmt::Display for Type {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Any => f.write_str("any"),
            Self::String => f.write_str("string"),
            Self::List(item) => write!(f, "list({item})"),
            Self::Set(item) => write!(f, "set({item})"),
            Self::Map(member) => write!(f, "map({member})"),
            Self::Tuple(items) => write!(f, "tuple([{}, {}])", items[0], items[1]),
            Self::Object(attributes) => {
                f.write_str("object({")?;
                for (key, (ty, is_optional)) in attributes {
                    if *is_optional {
                        write!(f, "{key} = optional({ty}), ")
                    } else {
                        write!(f, "{key} = {ty}, ")
                    }?;
                }
                f.write_str("})")
            }
        }
    }
}

fn random_keys(rng: &mut StdRng) -> BTreeSet<&'static str> {
    KEYS.into_iter().filter(|_| rng.random_bool(0.7)).collect()
}

/// One input of the module.
struct Case {
    name: String,
    /// `None` for an input that the old version lacks, as after a rename.
    old: Option<Type>,
    new: Type,
    value: Value,
}

impl Case {
    fn random(rng: &mut StdRng, index: usize) -> Self {
        let depth = rng.random_range(1..=3);
        let ty = Type::random(rng, depth);
        let new = ty.mutate(rng, depth);
        let value = ty.value(rng, depth);
        let old = match rng.random_range(0..8) {
            0 => None,
            1 => Some(Type::Any),
            2 => Some(ty.mutate(rng, depth)),
            _ => Some(ty),
        };
        Self { name: format!("v{index:03}"), old, new, value }
    }
}

/// The module with these types, which has each input as an output.
fn module<'c>(inputs: impl Iterator<Item = (&'c String, &'c Type)>) -> String {
    inputs.fold(String::new(), |mut text, (name, ty)| {
        writeln!(text, "variable \"{name}\" {{\ntype = {ty}\ndefault = null\n}}").unwrap();
        writeln!(text, "output \"{name}\" {{ value = var.{name} }}").unwrap();
        text
    })
}

/// A call whose arguments start in line 3.
fn call<'c>(
    name: &str,
    source: &str,
    arguments: impl Iterator<Item = (&'c String, String)>,
) -> String {
    let lines: Vec<_> = arguments.map(|(name, value)| format!("{name} = {value}")).collect();
    format!("module \"{name}\" {{\nsource = \"{source}\"\n{}\n}}\n", lines.join("\n"))
}

/// The value that `module` gets for each of `cases`, by name. It lacks those that Terraform refuses.
fn converted(tool: &RealTool, module: &str, mut cases: Vec<&Case>) -> Value {
    let context = TestContext::with_program(&tool.program);
    let write = |cases: &[&Case]| {
        let arguments = cases.iter().map(|case| (&case.name, case.value.to_string()));
        context
            .write("main.tf", call("m", "./m", arguments) + "output \"m\" { value = module.m }\n");
    };
    context.write("m/main.tf", module);
    write(&cases);
    context.run(["get"]).expect_code(0);

    let validated = context.run(["validate", "-json"]).json();
    let mut refused = BTreeSet::new();
    for problem in
        validated["diagnostics"].as_array().unwrap().iter().filter(|it| it["severity"] == "error")
    {
        assert_eq!(problem["summary"], "Invalid value for input variable", "{problem}");
        let line = usize::try_from(problem["range"]["start"]["line"].as_u64().unwrap()).unwrap();
        refused.insert(cases[line - 3].name.clone());
    }

    cases.retain(|case| !refused.contains(&case.name));
    write(&cases);
    context.run(["apply", "-auto-approve", "-no-color"]).expect_code(0);
    context.run(["output", "-json", "m"]).expect_code(0).json()
}

/// The attributes of `value` that all `results` lack: each exact path, with the one that a finding has.
fn dropped(
    value: &Value,
    results: &[&Value],
    ty: &Type,
    path: [&str; 2],
) -> BTreeMap<String, String> {
    let [exact, shown] = path;
    let mut all = BTreeMap::new();

    for (index, item) in value.as_array().into_iter().flatten().enumerate() {
        // A set has its own order.
        let items: Vec<_> = if let Type::Set(_) = ty {
            results.iter().filter_map(|result| result.as_array()).flatten().collect()
        } else {
            results.iter().filter_map(|result| result.get(index)).collect()
        };
        all.extend(dropped(
            item,
            &items,
            ty.item(index),
            [&format!("{exact}.{index}"), &format!("{shown}[*]")],
        ));
    }

    for (key, member) in value.as_object().into_iter().flatten() {
        let exact = format!("{exact}.{key}");
        let shown =
            if let Type::Object(_) = ty { format!("{shown}.{key}") } else { format!("{shown}[*]") };
        let members: Vec<_> = results.iter().filter_map(|result| result.get(key)).collect();
        if members.is_empty() {
            all.insert(exact, shown);
        } else {
            all.extend(dropped(
                member,
                &members,
                ty.member(key).unwrap_or(&Type::Any),
                [&exact, &shown],
            ));
        }
    }
    all
}

/// The result of `diff` for a call with the values of `cases`, and one with unknown values.
fn diff(cases: &[Case], old: &str, new: &str) -> Value {
    let modules = ModuleFixture::new();
    let fixture = &modules.base;
    let repository = modules.repository("typed");
    git_init(&fixture.cx.work_dir());

    for (tag, text) in [("v1.0.0", old), ("v2.0.0", new)] {
        commit_all(&fixture.cx.work_dir(), "lock");
        repository.commit([("main.tf", text)], tag);

        let source = repository.source(&format!("?ref={tag}"));
        let known = cases.iter().map(|case| (&case.name, case.value.to_string()));
        let unknown = cases.iter().map(|case| (&case.name, "var.x".to_owned()));
        fixture
            .cx
            .write("main.tf", call("known", &source, known) + &call("unknown", &source, unknown));
        fixture.run(["lock"]).expect_code(0);
    }
    fixture.run(["diff", "--json"]).expect_code(0).result()
}

/// Compares one seed. Returns how many cases were refused, and how many have lost an attribute.
fn check(tool: &RealTool, seed: u64) -> [usize; 2] {
    let mut rng = StdRng::seed_from_u64(seed);
    let cases: Vec<_> = (0..CASES).map(|index| Case::random(&mut rng, index)).collect();
    let old = module(cases.iter().filter_map(|case| Some((&case.name, case.old.as_ref()?))));
    let new = module(cases.iter().map(|case| (&case.name, &case.new)));

    let before = converted(tool, &old, cases.iter().filter(|case| case.old.is_some()).collect());
    let after = converted(tool, &new, cases.iter().collect());
    let report = diff(&cases, &old, &new);

    let mut counts = [0; 2];
    for Case { name, old, new, value } in &cases {
        let is_own = |path: &&str| path.starts_with(name);
        let named = |kinds: &[&str]| -> BTreeSet<String> {
            let findings = report["changes"][0]["findings"].as_array().unwrap().iter();
            let findings =
                findings.filter(|finding| kinds.iter().any(|kind| finding["kind"] == *kind));
            findings
                .filter_map(|finding| finding["name"].as_str())
                .filter(is_own)
                .map(str::to_owned)
                .collect()
        };
        let refusals = named(&["needs_map", "needs_list", "missing_attribute"]);
        let mut unknown = report["not_compared"][0]["attributes"].as_array().unwrap().iter();
        let is_not_compared = unknown.any(|path| path.as_str().as_ref().is_some_and(is_own));

        let old_text = old.as_ref().map(Type::to_string).unwrap_or_default();
        let case = format!(
            "seed {seed}, {name}:\nold: {old_text}\nnew: {new}\nvalue: {value}\n{refusals:?}"
        );
        let was_refused = old.is_some() && before[name].is_null();
        assert!(!is_not_compared || old.as_ref().is_some_and(|old| old != new), "{case}");

        if after[name].is_null() {
            assert!(was_refused || !refusals.is_empty(), "{case}");
            counts[0] += usize::from(!was_refused);
            continue;
        }
        assert!(refusals.is_empty(), "{case}");

        let mut lost = dropped(value, &[&after[name]], new, [name, name]);
        let discarded = named(&["discarded_attribute"]);
        if was_refused {
            assert!(discarded.is_subset(&lost.into_values().collect()), "{case}");
            continue;
        }

        if let Some(old) = old {
            let lost_before = dropped(value, &[&before[name]], old, [name, name]);
            lost.retain(|path, _| !lost_before.contains_key(path));

            let had_arrived =
                |path: &String| !lost_before.keys().any(|outer| path.starts_with(outer));
            assert!(is_not_compared || !lost.keys().any(had_arrived), "{case}");
        }
        counts[1] += usize::from(!lost.is_empty());
        assert_eq!(discarded, lost.into_values().collect::<BTreeSet<_>>(), "{case}");
    }
    counts
}

#[test]
fn findings_are_what_terraform_newly_refuses_or_drops() {
    let Some(tool) = find_without_tls("terraform") else { return };
    let rounds = std::env::var("PROVENDER_TYPE_CHANGES").map_or(1, |text| text.parse().unwrap());

    for seed in 0..rounds {
        let [refused, dropped] = check(&tool, seed);
        eprintln!("seed {seed}: {refused} refused, {dropped} with dropped attributes");
        assert!(refused > 0 && dropped > 0, "seed {seed} tests too little");
    }
}
