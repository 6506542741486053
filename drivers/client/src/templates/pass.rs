//! One pass over the templates of a task: a renderer process runs them with the data known so far.

use std::sync::Arc;

use render::{Inputs, ProcessError, Rendered, Renderer, Template};
use tokio::sync::OwnedSemaphorePermit;

use super::answers::TemplateData;
use super::plan::{Plan, Planned};
use crate::shared::Shared;
use crate::shared::render_budget::{ALLOWANCE, MAX_TASK_FILES};
use crate::task::{AllocContext, TemplateError};

/// What a task keeps of its last pass.
#[derive(Default)]
pub(super) struct LastPass {
    /// Most wake-ups, such as the polling of a file, change nothing and should not cost a process.
    cached: Option<Pass>,
    /// Covers the results, which callers hold while they wait for more data.
    _memory: Option<OwnedSemaphorePermit>,
}

struct Pass {
    templates: Vec<Template>,
    inputs: Inputs,
    results: Vec<Rendered>,
}

/// Renders every template of a task once.
pub(super) async fn render_pass(
    shared: &Shared,
    context: &AllocContext,
    plan: &Arc<Plan>,
    known: &mut TemplateData,
) -> Result<Vec<Rendered>, TemplateError> {
    if plan.templates.is_empty() {
        return Ok(Vec::new());
    }

    let budget = &shared.throttles.rendering;
    let turn = budget.turn(context.job.key()).await;
    let renderer = Renderer::new(shared.config.executor.path.clone());
    let (own_plan, inputs, cached) = (Arc::clone(plan), plan.inputs(known), known.last_pass.cached.take());
    let work = move || {
        // The process runs on if the task is stopped meanwhile, so the turn belongs to this closure.
        let _turn = turn;
        run(&renderer, &own_plan, inputs, cached)
    };
    let pass = shared.block(work).await.ok_or(TemplateError::ShuttingDown)??;

    // Text that is written out in the job is bounded by the size of jobs.
    let inline_bytes: usize = plan.templates.iter().map(|planned| planned.spec.data.len()).sum();
    let result_bytes: usize = pass.results.iter().map(Rendered::size).sum();
    known.last_pass = LastPass::default();
    let memory =
        budget.reserve(result_bytes.saturating_sub(inline_bytes)).ok_or(TemplateError::NodeMemory)?;

    let source_bytes: usize = pass.templates.iter().map(|template| template.text.len()).sum();
    let is_small = source_bytes + result_bytes <= ALLOWANCE;
    let (results, cached) = if is_small { (pass.results.clone(), Some(pass)) } else { (pass.results, None) };
    known.last_pass = LastPass { cached, _memory: Some(memory) };
    Ok(results)
}

fn run(
    renderer: &Renderer,
    plan: &Plan,
    inputs: Inputs,
    cached: Option<Pass>,
) -> Result<Pass, TemplateError> {
    let templates = load(plan)?;
    if let Some(pass) = cached.filter(|pass| pass.templates == templates && pass.inputs == inputs) {
        // The new inputs share their memory with the task's data.
        return Ok(Pass { inputs, ..pass });
    }

    let mut replies = renderer.render(&templates, &inputs).map_err(TemplateError::Renderer)?;
    let results =
        plan.templates.iter().map(|planned| replies.next_result().map_err(|error| locate(error, planned)));
    Ok(Pass { templates, inputs, results: results.collect::<Result<_, _>>()? })
}

fn load(plan: &Plan) -> Result<Vec<Template>, TemplateError> {
    let (mut templates, mut bytes) = (Vec::new(), 0);
    for planned in &plan.templates {
        let template = plan.load(planned)?;
        bytes += template.text.len();
        if bytes > MAX_TASK_FILES {
            return Err(TemplateError::FilesTooLarge);
        }
        templates.push(template);
    }
    Ok(templates)
}

/// Names the template, if it is at fault.
fn locate(problem: ProcessError, planned: &Planned) -> TemplateError {
    if problem.is_recoverable() {
        return TemplateError::Renderer(problem);
    }
    TemplateError::Render { destination: planned.spec.destination.clone(), problem }
}
