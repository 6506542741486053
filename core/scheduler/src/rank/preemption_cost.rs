//! Cost of evicting others: lower for few allocations of low priority.

/// The term for evicting allocations of these priorities.
pub(crate) fn preemption_score(priorities: &[i32]) -> f64 {
    let highest = priorities.iter().copied().max().map_or(0.0, f64::from);
    let sum: f64 = priorities.iter().copied().map(f64::from).sum();
    let net = if highest > 0.0 { highest + sum / highest } else { 0.0 };
    1.0 / (1.0 + libm::exp(0.0048 * (net - 2048.0)))
}

/// The term that `pack` uses instead. The one above is nearly 1 up to hundreds of victims; this one falls with each.
pub(crate) fn lost_work_score(priorities: &[i32]) -> f64 {
    /// The sum of priorities at which the term is 0.
    const NEUTRAL: f64 = 200.0;
    let lost: f64 = priorities.iter().copied().map(f64::from).sum();
    (NEUTRAL - lost) / (NEUTRAL + lost)
}
