// Addresses: the agent's paths below a proxy's prefix, and the route that renders each page.

/** The path below which a proxy serves this agent. */
export const PREFIX = location.pathname.slice(0, location.pathname.indexOf("/ui/"));

const SECTION_ALIASES = new Map([
  ["", "overview"],
  ["csi", "storage"],
  ["access-control", "administration"],
]);

export function query() {
  return new URLSearchParams(location.search);
}

/**
 * Turns a path of the agent into a URL.
 * @param {string} path
 * @param {string[]} inherited Parameters to copy from the current address, unless the path sets them.
 */
export function address(path, inherited = ["region", "namespace"]) {
  const url = new URL(path.startsWith("/") ? PREFIX + path : path, location.href);
  for (const [name, value] of query()) {
    if (inherited.includes(name) && !url.searchParams.has(name)) url.searchParams.set(name, value);
  }
  return url.href;
}

/**
 * Replaces placeholders such as `{Name}`.
 * @param {string} template
 * @param {Record<string, unknown>} values
 * @param {(value: string) => string} encode
 */
export function fill(template, values, encode = encodeURIComponent) {
  return template.replace(/\{(\w+)\}/g, (_, name) => encode(String(values[name] ?? "")));
}

/** Returns the API route of the page at the current address. The addresses are those of Nomad's interface. */
export function currentRoute() {
  const path = location.pathname.slice(`${PREFIX}/ui/`.length).replace(/\/$/, "");
  const [section, ...segments] = path.split("/");

  if (segments.length > 0) {
    const [id, ...rest] = segments;
    switch (section) {
      case "jobs":
        return id === "run" ? route("run", "") : jobRoute(segments, "");
      case "exec":
        return jobRoute(segments, "exec/");
      case "allocations":
        return route(`allocation/${id}`, rest.join("/"));
      case "clients":
        return route(`client/${id}`, rest.join("/"));
    }
  }
  return route(SECTION_ALIASES.get(section) ?? section, segments.join("/"));
}

/**
 * @param {string[]} segments Either `ID@NAMESPACE/VIEW`, where the ID may contain slashes, or `ID/VIEW`.
 * @param {string} viewPrefix
 */
function jobRoute(segments, viewPrefix) {
  const qualified = /^(?<id>.+)@(?<namespace>[\w-]+)\/?(?<view>.*)$/.exec(segments.join("/"));
  const { id, namespace, view } = qualified?.groups ?? {
    id: segments[0],
    namespace: query().get("namespace")?.replace("*", "") || "default",
    view: segments.slice(1).join("/"),
  };
  return route(`job/${id}`, viewPrefix + view, namespace);
}

/**
 * @param {string} page
 * @param {string} view
 */
function route(page, view, namespace = query().get("namespace") ?? "*") {
  const parameters = { ...Object.fromEntries(query()), view: decodeURIComponent(view), namespace };
  return `/v1/ui/${page}?${new URLSearchParams(parameters)}`;
}
