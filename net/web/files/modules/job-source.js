// The text of a job: reading it from a file, and having the server parse it.

/** @import { Job, Submission } from "./types.js" */
import { post } from "./api.js";

/** Far above any job file, and below what makes a browser hang. */
const MAX_FILE_BYTES = 4 * 1024 * 1024;

/**
 * Reads a file as editors save it: UTF-8, or UTF-16 with a byte order mark.
 * @param {File} file
 */
export async function readFile(file) {
  if (file.size > MAX_FILE_BYTES) throw new Error(`${file.name} is larger than 4 MiB.`);

  const bytes = new Uint8Array(await file.arrayBuffer());
  const encoding = { "255,254": "utf-16le", "254,255": "utf-16be" }[bytes.subarray(0, 2).join()] ?? "utf-8";
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes).replaceAll("\r\n", "\n");
  } catch {
    throw new Error(`${file.name} is not text in UTF-8 or UTF-16.`);
  }
}

/** @param {string} source */
export function isJsonSource(source) {
  return source.trimStart().startsWith("{");
}

/**
 * Reads HCL or JSON. Defaults are not filled in, so a job without a namespace stays where it is edited.
 * @param {string} source
 * @param {string} variables
 * @param {string} namespace
 * @returns {Promise<{ job: Job, submission: Submission }>}
 */
export async function parseJob(source, variables, namespace) {
  if (isJsonSource(source)) {
    const parsed = JSON.parse(source);
    return { job: parsed.Job ?? parsed, submission: { Source: source, Format: "json" } };
  }

  // The API gives both texts one name. Numbering the values on from the job's last line tells their errors apart.
  const padding = "\n".repeat(variables ? lineCount(source) : 0);
  const path = `/v1/jobs/parse?namespace=${encodeURIComponent(namespace)}`;
  const job = await post(path, { JobHCL: source, Variables: padding + variables });
  return { job, submission: { Source: source, Format: "hcl2", Variables: variables } };
}

/**
 * Finds the place of a problem that {@link parseJob} has reported. Lines count from 0.
 * @param {string} problem
 * @param {string} source
 * @returns {{ isInValues: boolean, line: number, text: string } | null}
 */
export function locate(problem, source) {
  const position = isJsonSource(source) ? /\bposition (\d+)/.exec(problem)?.[1] : undefined;
  if (position) {
    return { isInValues: false, line: lineCount(source.slice(0, Number(position))) - 1, text: problem };
  }

  const located = /^[\w.-]+:(?<line>\d+),[\d,-]+: (?<text>.*)$/.exec(problem)?.groups;
  if (!located) return null;
  const line = Number(located.line) - 1;
  const isInValues = line >= lineCount(source);
  return { isInValues, line: isInValues ? line - lineCount(source) : line, text: located.text };
}

/** @param {string} text */
function lineCount(text) {
  return text.split("\n").length;
}
