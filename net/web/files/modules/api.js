// Requests to the agent's HTTP API. Callers state the type of the JSON that they expect.

import { address } from "./address.js";
import { token } from "./token.js";

const CONFLICT = "It already exists, is locked, or was changed by someone else. Reload to see it.";

/** A response whose status is not a success. */
export class ApiError extends Error {
  /**
   * @param {number} status
   * @param {string} message
   */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/**
 * @param {unknown} error
 * @param {number} status
 */
export function hasStatus(error, status) {
  return error instanceof ApiError && error.status === status;
}

/** @param {unknown} error */
export function messageOf(error) {
  return error instanceof Error ? error.message : String(error);
}

/**
 * Sends a request for the region of the current page.
 * @param {string} path
 * @param {RequestInit} options
 * @throws {ApiError}
 */
export async function request(path, options = {}, secret = token()) {
  const response = await fetch(address(path, ["region"]), {
    ...options,
    headers: secret ? { "X-Nomad-Token": secret } : {},
    cache: "no-store",
    // An ID that contains ".." is redirected to another endpoint, whose response must not pass for a page.
    redirect: "error",
  });
  if (response.ok) return response;

  // The body of a conflict is the stored variable, which must not end up in an error message.
  const message = response.status === 409 ? CONFLICT : await response.text();
  throw new ApiError(response.status, message || response.statusText);
}

/**
 * @param {string} path
 * @param {AbortSignal} [signal]
 */
export async function get(path, signal) {
  const response = await request(path, { signal });
  return response.json();
}

/**
 * Sends JSON and returns the response's, or `null` if it is empty.
 * @param {string} method
 * @param {string} path
 * @param {object} body
 */
export async function send(method, path, body) {
  const response = await request(path, { method, body: JSON.stringify(body) });
  const text = await response.text();
  return text ? JSON.parse(text) : null;
}

/**
 * @param {string} path
 * @param {object} body
 */
export function post(path, body) {
  return send("POST", path, body);
}

/** @param {Response} response */
export function isJson(response) {
  return response.headers.get("Content-Type")?.includes("json") ?? false;
}
