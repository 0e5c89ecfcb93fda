// The lines that licet-seat reads and writes, and how it is started.
"use strict";

const { loadBuiltins, node } = require("./builtins");

const LONGEST_LINE = 65536;

// licet-seat gets all other options, and rejects unknown ones. So a mistyped vendorKey can't turn the proof off.
const LOCAL_OPTIONS = ["program", "sha256", "signal", "onWait", "onLost", "onRegained", "onIdle", "onNotice"];

/** @typedef {Record<string, string>} Fields */

class LicetError extends Error {
  /**
   * @param {string} code
   * @param {string} message
   * @param {string} advice
   */
  constructor(code, message, advice, temporary = false) {
    super(message);
    this.name = "LicetError";
    this.code = code;
    this.advice = advice;
    this.temporary = temporary;
    /** @type {string | undefined} */
    this.requestId = undefined;
  }
}

/**
 * @param {string} verb
 * @param {object} request
 */
function encode(verb, request) {
  let line = verb;
  for (const [option, given] of Object.entries(request)) {
    if (LOCAL_OPTIONS.includes(option)) continue;
    const name = option === "groups" ? "group" : option.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
    const values = name === "where" ? Object.entries(given ?? {}).map(([key, items]) => `${key}=${items ?? ""}`)
      : [given ?? []].flat();
    // licet-seat rejects an empty key, whereas an unset variable or an empty list would turn the proof off.
    if (name === "vendor_key" && values.length === 0) values.push("");
    for (const value of values) {
      const text = value instanceof Date ? value.toISOString() : String(value);
      line += `\t${name}=${text.replace(/%|[^ -\uffff]/g, encodeURIComponent)}`;
    }
  }
  if (Buffer.byteLength(line) >= LONGEST_LINE) {
    throw new LicetError("bad_request", "The request is longer than 65,536 bytes.",
      "Correct the request; nothing was sent.");
  }
  return `${line}\n`;
}

/**
 * @param {string} line
 * @returns {[string, Fields]}
 */
function decode(line) {
  const [word, ...fields] = line.split("\t");
  return [word, Object.fromEntries(fields.map((field) => {
    const [name, ...value] = field.split("=");
    return [node.querystring.unescape(name), node.querystring.unescape(value.join("="))];
  }))];
}

/**
 * @param {Fields} fields
 * @param {string} verb The word of the request.
 */
function errorIn({ code = "", message = "", advice = "", retry, request_id: requestId }, verb) {
  // This is how every release rejects a word that it doesn't know.
  if (message.includes(`: "${verb}" is n`)) {
    return new LicetError("unsupported", "The license helper licet-seat is too old for this call.",
      "Install the licet-seat that came with the application.");
  }
  return Object.assign(new LicetError(code, message, advice, retry === "1"), { requestId });
}

/**
 * Electron reads the files in an asar archive, but can't run them. Its packagers put programs beside the archive.
 * @param {string} file
 */
function unpacked(file) {
  return node.path.resolve(file).replace(/\.asar(?=[\\/])/, ".asar.unpacked");
}

function findProgram() {
  const { fs, path } = node;
  const name = process.platform === "win32" ? "licet-seat.exe" : "licet-seat";
  // A bundler may have moved this code into the application's file, or into an ES module, which has no __dirname.
  const here = typeof __dirname === "string" ? __dirname : path.dirname(process.argv[1] ?? process.execPath);
  const places = [path.join(here, "programs", `${process.platform}-${process.arch}`)];
  for (const start of [here, Reflect.get(process, "resourcesPath"), path.dirname(process.execPath)].filter(Boolean)) {
    places.push(start);
    for (let dir = path.resolve(start); dir !== path.dirname(dir); dir = path.dirname(dir)) {
      if (path.basename(dir) === "Contents") {
        places.push(...["Helpers", "MacOS", "Resources"].map((inBundle) => path.join(dir, inBundle)));
      }
    }
  }
  const files = places.map((place) => unpacked(path.join(place, name)));
  // If it is missing, name the place where it belongs: in the package's directory of programs, or beside a bundle.
  const [inPackage, beside] = files;
  return files.find((file) => fs.existsSync(file)) ?? (fs.existsSync(path.join(here, "programs")) ? inPackage : beside);
}

/**
 * Starts licet-seat, if it is the expected one.
 * @param {import("./index").Request} request
 */
async function start({ program, sha256 }) {
  await loadBuiltins();
  const { childProcess: { spawn }, crypto: { createHash }, events: { once }, fs } = node;
  const file = program ? unpacked(program) : findProgram();
  const advice = "Reinstall the application, or contact its vendor.";
  try {
    if (sha256 !== undefined && sha256 !== null) {
      const digest = createHash("sha256").update(await fs.promises.readFile(file)).digest("hex");
      if (!sha256.toLowerCase().includes(digest)) {
        throw new LicetError("wrong_program", `${file} can't be used: it is not the file that the vendor shipped.`,
          advice);
      }
    }
    // On Windows, Node kills a child that is not detached when the application ends, before it can release the seat.
    const child = spawn(file, ["keep", "1"], { stdio: ["pipe", "pipe", "ignore"], detached: true, windowsHide: true });
    await once(child, "spawn");
    return child;
  } catch (error) {
    if (error instanceof LicetError) throw error;
    const { code, message } = /** @type {NodeJS.ErrnoException} */ (error);
    throw new LicetError("no_program", `${file} can't be used (${code ?? message}).`, advice);
  }
}

module.exports = { LONGEST_LINE, LicetError, decode, encode, errorIn, start };
