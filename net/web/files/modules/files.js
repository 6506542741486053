// The files of an allocation: directories, images, text and downloads.

/** @import { FileInfo } from "./types.js" */
import { address, fill } from "./address.js";
import { get, request } from "./api.js";
import { dataOf, element, find, saveFile, setOutput, tableRow } from "./dom.js";
import { followLogs } from "./log.js";
import { writeTimes } from "./time.js";

const MAX_ENTRIES = 1000;
const MAX_TEXT_BYTES = 256 * 1024;
const MAX_IMAGE_BYTES = 8 * 1024 * 1024;
const SIZE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB"];

/**
 * @param {HTMLElement} root
 * @param {AbortSignal} signal
 */
export async function fileBrowser(root, signal) {
  /** @param {"stat" | "ls" | "cat" | "stream"} verb */
  const endpoint = (verb) => fill(dataOf(root, "source"), { verb });

  /** @type {FileInfo} */
  const file = await get(endpoint("stat"), signal);
  if (file.IsDir) {
    showDirectory(root, await get(endpoint("ls"), signal));
    return;
  }

  const button = find("button", root);
  button.textContent = `Download (${formatSize(file.Size)})`;
  button.hidden = false;

  if (file.ContentType.startsWith("image/") && file.Size <= MAX_IMAGE_BYTES) {
    const response = await request(endpoint("cat"), { signal });
    // The content security policy allows data URLs for images, but no object URLs.
    const reader = new FileReader();
    reader.onload = () => root.append(element("img", { src: String(reader.result), alt: file.Name }));
    reader.readAsDataURL(await response.blob());
  } else if (/^text|json/.test(file.ContentType)) {
    find("pre", root).hidden = false;
    followLogs(root, [{ url: endpoint("stream"), tailBytes: MAX_TEXT_BYTES }], signal);
  } else {
    setOutput(root, "This is not a text file.");
  }
}

/** @param {HTMLElement} button */
export async function download(button) {
  const response = await request(dataOf(button, "source"));
  saveFile(dataOf(button, "name"), new Blob([await response.blob()], { type: "application/octet-stream" }));
}

/**
 * @param {HTMLElement} root
 * @param {FileInfo[]} entries
 */
function showDirectory(root, entries) {
  if (entries.length === 0) {
    setOutput(root, "This directory is empty.");
    return;
  }

  const directoriesFirst = entries.toSorted((a, b) => Number(b.IsDir) - Number(a.IsDir));
  const rows = directoriesFirst.slice(0, MAX_ENTRIES).map(({ Name, IsDir, Size, ModTime }) => {
    const href = address(`${dataOf(root, "page")}/${encodeURIComponent(Name)}`);
    const link = element("a", { href }, IsDir ? `${Name}/` : Name);
    return tableRow(link, IsDir ? "" : formatSize(Size), element("time", { dateTime: ModTime }));
  });

  find("tbody", root).append(...rows);
  find(".directory", root).hidden = false;
  writeTimes(root);
  if (rows.length < entries.length) setOutput(root, `The first ${rows.length} of ${entries.length} entries.`);
}

/** @param {number} bytes */
function formatSize(bytes) {
  if (bytes < 1024) return `${bytes} B`;

  const power = Math.min(Math.floor(Math.log2(bytes) / 10), SIZE_UNITS.length - 1);
  return `${(bytes / 1024 ** power).toFixed(1)} ${SIZE_UNITS[power]}`;
}
