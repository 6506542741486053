// Types that JSDoc comments import. Only the type checker reads this file.

type Before<Text, Separator extends string> = Text extends `${infer Head}${Separator}${string}` ? Head : Text;
type LastWord<Text> = Text extends `${string} ${infer Rest}` ? LastWord<Rest> : Text;
type TagOf<Selector> = Before<Before<Before<Before<LastWord<Selector>, "#">, ".">, "[">, ":">;

/** The element that a selector matches, going by its last tag name: `"#palette input"` is an input. */
export type ElementOf<Selector, Tag = TagOf<Selector>> = Tag extends keyof HTMLElementTagNameMap
  ? HTMLElementTagNameMap[Tag]
  : Tag extends keyof SVGElementTagNameMap
    ? SVGElementTagNameMap[Tag]
    : HTMLElement;

declare global {
  interface Window {
    trustedTypes?: { createPolicy<Rules>(name: string, rules: Rules): Rules };
  }
}

// The API's responses, with only the fields that the scripts read.

export interface Page {
  build: string;
  hash: string;
  /** Title and HTML are left out if the browser already has the page with this hash. */
  title?: string;
  html?: string;
}

export interface Token {
  Name: string;
  Policies: string[] | null;
  Roles: { ID: string; Name: string }[] | null;
  SecretID: string;
}

export interface Job {
  ID: string;
  Namespace?: string;
  Region?: string;
  TaskGroups: Group[];
}

export interface Group {
  Name: string;
  Count?: number | null;
  Scaling?: { Min: number | null } | null;
}

export interface Submission {
  Source: string;
  Format: string;
  Variables?: string;
}

export interface Variable {
  Items: Record<string, string> | null;
  ModifyIndex: number;
}

export interface Check {
  Check: string;
  Service: string;
  Status: string;
  StatusCode?: number;
  Output: string;
}

/** An allocation reports `ResourceUsage`, a client the other fields. */
export interface Stats {
  ResourceUsage?: { CpuStats?: { TotalTicks: number }; MemoryStats?: { RSS: number; Usage: number } };
  CPUTicksConsumed?: number;
  Memory?: { Used: number };
}

export interface UsageSeries {
  Task: string;
  /** The seconds that a point stands for. */
  Step: number;
  Points: UsagePoint[];
}

export interface UsagePoint {
  /** In nanoseconds. */
  Time: number;
  Readings: number;
  CPU: number;
  MemoryMB: number;
  GPU?: number;
  Restarts: number;
  OOMKills: number;
}

export interface FileInfo {
  Name: string;
  IsDir: boolean;
  Size: number;
  ModTime: string;
  ContentType: string;
}

export interface LogFrame {
  /** Base64. A heartbeat has none. */
  Data?: string;
  File?: string;
  /** The position in the file at which `Data` ends. */
  Offset?: number;
  FileEvent?: string;
}

export interface LogMatches {
  Matches: { Offset: number; Line: string }[];
  Truncated: boolean;
}

export type ExecInput =
  { stdin: { data: string } | { close: true } } | { tty_size: { width: number; height: number } };

export interface ExecOutput {
  /** Names a session over plain HTTP, in its first frame. */
  session?: string;
  stdout?: { data?: string };
  stderr?: { data?: string };
  exited?: boolean;
  result?: { exit_code?: number };
  error?: string;
}

export type ScreenRow = (string | [text: string, flags: string, color: string, background: string])[];

export interface ScreenUpdate {
  /** The visible rows; `null` for one that has not changed. */
  rows: (ScreenRow | null)[];
  /** The rows that have scrolled off the top since the last update. */
  scrolled: ScreenRow[];
}

export interface TerminalModes {
  applicationKeys: boolean;
  bracketedPaste: boolean;
}
