//! The names that a driver's `config` can refer to.

use std::collections::BTreeMap;
use std::rc::Rc;

use crate::values::Value;

/// The number of dots in a name that make nested objects.
const MAX_DOTS: usize = 16;

/// The variables of a task.
pub trait Variables {
    /// Returns the value of a plain reference, such as `NOMAD_DC` or `attr.cpu.arch`.
    fn get(&self, reference: &str) -> Option<String>;

    /// Returns the task's environment, which expressions see as `env`.
    fn environment(&self) -> &BTreeMap<String, String>;

    /// Returns every variable by its dotted name.
    fn all(&self) -> BTreeMap<String, String>;
}

/// Values by the first part of their names.
pub(super) type Roots = BTreeMap<Rc<str>, Value>;

pub(super) fn roots(variables: &dyn Variables) -> Roots {
    let all = variables.all();
    let mut roots = nest(all.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect(), MAX_DOTS);

    let env =
        variables.environment().iter().map(|(name, value)| (Rc::from(name.as_str()), Value::string(value)));
    roots.insert(Rc::from("env"), Value::map(env.collect()));
    roots
}

/// Turns dotted names into objects. Of `a` and `a.b`, the object wins.
fn nest(entries: Vec<(&str, &str)>, dots_left: usize) -> Roots {
    let mut values = Roots::new();
    let mut objects: BTreeMap<&str, Vec<(&str, &str)>> = BTreeMap::new();
    for (name, value) in entries {
        if let Some((object, rest)) = name.split_once('.').filter(|_| dots_left > 0) {
            objects.entry(object).or_default().push((rest, value));
        } else {
            values.insert(Rc::from(name), Value::string(value));
        }
    }

    for (name, entries) in objects {
        values.insert(Rc::from(name), Value::object(nest(entries, dots_left - 1)));
    }
    values
}
