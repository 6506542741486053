//! Fields and methods of values, such as `.Tags.Contains "x"`, `.Tuples` and `scratch.Set "a" 1`: the engine has fields of
//! maps only.
//!
//! Before a template runs, each such access becomes a call of a function with the value and the name. A map that has a
//! key of the name wins over the method. The line that runs is noted on the way, so that an error can name it.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use gotmpl::parse::{ActionNode, CommandNode, Expr, ListNode, Node, Number, PipeNode, Pos, SmolStr};
use gotmpl::{TemplateError, Value};

use crate::records::Shape;
use crate::sprig::{Arguments, Function, json_method};
use crate::template::World;

// Functions that no template can name.
const CALL: &str = "a method";
const FIELDS: &str = "the fields";
const SHOWN: &str = "what is shown";
const LINE: &str = "the line";

/// The functions into which member accesses are rewritten.
pub(crate) const FUNCTIONS: &[(&str, Function)] = &[
    (CALL, |of| Ok(of.world.maps.refresh(member(of.world, of.value(0)?, &of.text(1)?, of.rest(2))?))),
    (FIELDS, |of| {
        let mut names = of.rest(1).iter().filter_map(Value::as_str);
        let value =
            names.try_fold(of.value(0)?.clone(), |value, name| member(of.world, &value, name, &[]))?;
        Ok(of.world.maps.refresh(value))
    }),
    (SHOWN, |of| Ok(of.world.shown(of.value(0)?))),
    (LINE, |of| {
        let line = of.value(0)?.as_int().and_then(|line| usize::try_from(line).ok());
        of.world.line.store(line.unwrap_or(0), Ordering::Relaxed);
        Ok(Value::Nil)
    }),
];

/// Methods that take arguments.
const METHODS: [&str; 16] = [
    "AddDate",
    "After",
    "Before",
    "Compare",
    "Contains",
    "Equal",
    "Format",
    "Get",
    "GreaterThan",
    "Key",
    "LessThan",
    "MapSet",
    "MapSetX",
    "MapValues",
    "Set",
    "SetX",
];

/// Replaces fields and methods in everything below a node.
pub(crate) fn rewrite(list: &mut ListNode) {
    for node in std::mem::take(&mut list.nodes) {
        let (line, node) = rewritten(node);
        list.nodes.extend(line.map(note_line));
        list.nodes.push(node);
    }
}

/// A node with everything below it rewritten, and where it stands if it can fail.
fn rewritten(mut node: Node) -> (Option<Pos>, Node) {
    let line = match &mut node {
        Node::List(list) => {
            rewrite(list);
            None
        }
        Node::Action(action) => {
            pipe(&mut action.pipe);
            if action.pipe.decl.is_empty() {
                let args = vec![Expr::Identifier(action.pos, SHOWN.into())];
                action.pipe.commands.push(CommandNode { pos: action.pos, args });
            }
            Some(action.pos)
        }
        Node::If(branch) | Node::Range(branch) | Node::With(branch) => {
            pipe(&mut branch.pipe);
            rewrite(&mut branch.body);
            branch.else_body.iter_mut().for_each(rewrite);
            Some(branch.pos)
        }
        Node::Template(template) => {
            template.pipe.iter_mut().for_each(pipe);
            Some(template.pos)
        }
        Node::Define(define) => {
            rewrite(&mut define.body);
            None
        }
        Node::Text(_) | Node::Break(_) | Node::Continue(_) => None,
    };
    (line, node)
}

/// An action that notes its line and prints nothing, since its value goes into a variable.
fn note_line(pos: Pos) -> Node {
    let line = Number::Int(i64::try_from(pos.line).unwrap_or(0));
    let args = vec![Expr::Identifier(pos, LINE.into()), Expr::Number(pos, line)];
    let commands = vec![CommandNode { pos, args }];
    Node::Action(ActionNode {
        pos,
        pipe: PipeNode { pos, decl: vec![LINE.into()], commands, is_assign: false },
    })
}

fn pipe(pipe: &mut PipeNode) {
    for (at, command) in pipe.commands.iter_mut().enumerate() {
        let takes_more = at > 0 || command.args.len() > 1;
        let called = command.args.first().filter(|_| takes_more).and_then(method_at_end);
        if let Some((pos, value, name)) = called {
            let name = Expr::String(pos, name.as_str().into());
            command.args.splice(..1, [Expr::Identifier(pos, CALL.into()), value, name]);
        }
        command.args.iter_mut().for_each(expression);
    }
}

/// Splits `value.Method`.
fn method_at_end(expr: &Expr) -> Option<(Pos, Expr, SmolStr)> {
    let (pos, names) = names(expr)?;
    let (last, rest) = names.split_last()?;
    METHODS.contains(&last.as_str()).then(|| (pos, with_names(expr, rest), last.clone()))
}

fn names(expr: &Expr) -> Option<(Pos, &[SmolStr])> {
    match expr {
        Expr::Field(pos, names) | Expr::Variable(pos, _, names) | Expr::Chain(pos, _, names) => {
            Some((*pos, names))
        }
        Expr::Dot(pos) => Some((*pos, &[])),
        _ => None,
    }
}

/// The same value with other fields.
fn with_names(expr: &Expr, names: &[SmolStr]) -> Expr {
    match expr {
        Expr::Field(pos, _) if names.is_empty() => Expr::Dot(*pos),
        Expr::Field(pos, _) => Expr::Field(*pos, names.to_vec()),
        Expr::Variable(pos, name, _) => Expr::Variable(*pos, name.clone(), names.to_vec()),
        Expr::Chain(_, inner, _) if names.is_empty() => (**inner).clone(),
        Expr::Chain(pos, inner, _) => Expr::Chain(*pos, inner.clone(), names.to_vec()),
        other => other.clone(),
    }
}

fn expression(expr: &mut Expr) {
    match expr {
        Expr::Pipe(_, inner) => return pipe(inner),
        Expr::Chain(_, inner, _) => expression(inner),
        _ => {}
    }
    // A bare dot or variable becomes a call too: it may hold a map that has changed since.
    let Some((pos, all)) = names(expr) else { return };
    let mut args = vec![Expr::Identifier(pos, FIELDS.into()), with_names(expr, &[])];
    args.extend(all.iter().map(|name| Expr::String(pos, name.as_str().into())));
    let commands = vec![CommandNode { pos, args }];
    *expr = Expr::Pipe(pos, PipeNode { pos, decl: Vec::new(), commands, is_assign: false });
}

/// The only key of the map that represents `scratch`.
pub(crate) const SCRATCH: &str = "\u{0}scratch";

/// Returns a field of a value, or calls a method.
fn member(world: &World, value: &Value, name: &str, args: &[Value]) -> Result<Value, TemplateError> {
    if let Value::Map(entries) = value {
        if let Some(own) = world.maps.latest(entries).get(name) {
            return Ok(own.clone());
        }
        if entries.contains_key(SCRATCH) {
            return scratch(world, name, args);
        }
    }
    if let Some(field) = world.kinds.field(value, name) {
        return Ok(field);
    }
    if let Some(scalar) = world.scalars.get(value)
        && let Some(result) = scalar.call(&Arguments { world, name, values: args })?
    {
        return Ok(result);
    }
    if world.is_command
        && let Some(result) = json_method(value, &Arguments { world, name, values: args })?
    {
        return Ok(result);
    }
    let no_field =
        |kind: &str| world.public(TemplateError::Exec(format!("can't evaluate field {name} in {kind}")));
    if let Some(Shape::Struct(fields)) = world.records.shape(value) {
        return Err(no_field(&format!("a value with the fields {}", fields.join(", "))));
    }
    match (value, name, args) {
        (Value::Nil, _, _) => Ok(Value::Nil),
        (Value::List(items), "Contains", [wanted]) => Ok(Value::Bool(items.contains(wanted))),
        (Value::Map(entries), "Keys", []) => {
            Ok(Value::List(entries.keys().map(|key| Value::String(Arc::clone(key))).collect()))
        }
        (Value::Map(entries), "Values", []) => Ok(Value::List(entries.values().cloned().collect())),
        (Value::Map(entries), "Tuples", []) => {
            let tuple = |(key, value): (&Arc<str>, &Value)| {
                let pair = [("K".into(), Value::String(Arc::clone(key))), ("V".into(), value.clone())];
                Value::Map(Arc::new(pair.into()))
            };
            Ok(Value::List(entries.iter().map(tuple).collect()))
        }
        (Value::Map(_), _, []) if world.error_on_missing_key => {
            Err(TemplateError::MissingKey { key: name.to_owned() })
        }
        (Value::Map(_), _, []) => Ok(world.maps.zero_value(value).unwrap_or(Value::Nil)),
        (Value::String(text), "String", []) => Ok(Value::String(Arc::from(&**text))),
        // Of an item that is missing.
        (Value::String(text), "Value", []) if text.is_empty() => Ok(value.clone()),
        _ => Err(no_field(&format!("type {}", value.type_name()))),
    }
}

/// A store for the time of one rendering.
fn scratch(world: &World, name: &str, args: &[Value]) -> Result<Value, TemplateError> {
    let mut store = world.scratch.lock();
    let nothing = || Value::String("".into());
    match (name, args) {
        ("Key", [Value::String(key)]) => return Ok(Value::Bool(store.contains_key(key))),
        ("Get", [Value::String(key)]) => return Ok(store.get(key).cloned().unwrap_or(Value::Nil)),
        ("Set", [Value::String(key), value]) => drop(store.insert(Arc::clone(key), value.clone())),
        ("SetX", [Value::String(key), value]) => {
            store.entry(Arc::clone(key)).or_insert_with(|| value.clone());
        }
        ("MapSet" | "MapSetX", [Value::String(key), Value::String(inner), value]) => {
            let map = store.entry(Arc::clone(key)).or_insert_with(|| Value::Map(Arc::default()));
            let Value::Map(map) = map else {
                return Err(TemplateError::Exec(format!("scratch: {key:?} is not a map")));
            };
            *map = world.maps.latest(map);
            let map = Arc::make_mut(map);
            if name == "MapSet" || !map.contains_key(inner) {
                map.insert(Arc::clone(inner), value.clone());
            }
        }
        ("MapValues", [Value::String(key)]) => {
            return Ok(match store.get(key) {
                Some(Value::Map(map)) => Value::List(world.maps.latest(map).values().cloned().collect()),
                _ => Value::List(Arc::from([])),
            });
        }
        _ => return Err(TemplateError::Exec(format!("scratch.{name}: wrong arguments"))),
    }
    Ok(nothing())
}
