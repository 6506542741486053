//! `alloc checks`.

use api::view::CheckStatus;
use frontend::format::Clock;

/// Returns each check as a block, by service and name.
#[must_use]
pub fn alloc_checks(mut checks: Vec<CheckStatus>, clock: &Clock) -> String {
    if checks.is_empty() {
        return "No checks found".to_owned();
    }
    checks.sort_by(|one, other| {
        (&one.service, &one.task, &one.check).cmp(&(&other.service, &other.task, &other.check))
    });
    let blocks: Vec<String> = checks.iter().map(|check| block(check, clock)).collect();
    format!("Status of {} Nomad Service Checks\n\n{}", checks.len(), blocks.join("\n\n"))
}

fn block(check: &CheckStatus, clock: &Clock) -> String {
    let task = if check.task.is_empty() { "(group)" } else { &check.task };
    let code = check.status_code.to_string();
    let time = clock.absolute(check.timestamp.saturating_mul(1_000_000_000));
    let mut rows = vec![
        ("ID", check.id.as_str()),
        ("Name", &check.check),
        ("Group", &check.group),
        ("Task", task),
        ("Service", &check.service),
        ("Status", &check.status),
        ("Mode", &check.mode),
        ("Timestamp", &time),
        // What a check answered may have lines of its own.
        ("Output", &check.output),
    ];
    if check.status_code != 0 {
        rows.insert(6, ("StatusCode", &code));
    }
    let width = rows.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
    let lines: Vec<String> = rows.iter().map(|(name, value)| format!("{name:<width$}  =  {value}")).collect();
    lines.join("\n")
}
