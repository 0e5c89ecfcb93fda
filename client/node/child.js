// One run of licet-seat, and what it has said so far.
"use strict";

const { node } = require("./builtins");
const { LONGEST_LINE, LicetError, decode, encode, errorIn, start } = require("./protocol");

// How long an overdue confirmation is waited for, and how long the child gets to release a seat.
const GRACE_MS = 2000;
const CLOSE_MS = 5000;

const GRANTS = ["held", "borrowed", "returned", "written", "uses"];

/** @typedef {import("./index").SeatRequest} SeatRequest */

const cancelled = () => new LicetError("cancelled", "The wait for a seat was cancelled.", "Try again later.");
const released = () => new LicetError("closed", "The seat was released.", "Check out a new seat.");

/** Lets the event loop read the pipe. Only between two immediates is it certain to do so. */
async function readPipe() {
  await node.timers.setImmediate();
  await node.timers.setImmediate();
}

class Child {
  /**
   * Sends a request, and resolves when licet-seat has granted it.
   * @param {string} verb
   * @param {SeatRequest} request
   * @param {object} fields Those that the application's request doesn't have, or has in another form.
   */
  static async ask(verb, request, fields) {
    if (typeof request !== "object" || Array.isArray(request)) {
      throw new LicetError("bad_request", "The options must be an object, such as { vendorKey: KEY }.",
        "Correct the request; nothing was sent.");
    }
    const line = encode(verb, { ...request, wait: undefined, ...fields });
    if (request.signal?.aborted) throw cancelled();
    const child = new Child(await start(request), verb, request);
    try {
      await child.awaitGrant(line);
    } catch (error) {
      await child.close();
      throw error;
    }
    return child;
  }

  /**
   * @param {Awaited<ReturnType<typeof start>>} process
   * @param {string} verb
   * @param {SeatRequest} request
   */
  constructor(process, verb, request) {
    this.process = process;
    this.verb = verb;
    this.request = { ...request };
    /** @type {import("./protocol").Fields} The fields of the last line that granted something. */
    this.grant = {};
    /** @type {LicetError | undefined} */
    this.loss = undefined;
    /** @type {LicetError | undefined} The loss that the application knows of. */
    this.reportedLoss = undefined;
    /** @type {(() => void)[]} The calls of onIdle and onNotice that are due. */
    this.news = [];
    /** @type {(word: string, fields: import("./protocol").Fields) => void} */
    this.onLine = () => {};
    /** @type {Promise<void> | undefined} */
    this.closing = undefined;
    // These three are times of performance.now().
    this.deadline = 0;
    this.graceEnd = Infinity;
    this.nextActivity = 0;

    this.exited = new Promise((resolve) => process.once("exit", resolve));
    // The end of the child's output tells of all failures.
    for (const emitter of [process, process.stdin, process.stdout]) emitter.on("error", () => {});
    let rest = "";
    process.stdout.setEncoding("utf8").on("data", (text) => {
      const lines = (rest + text).split("\n");
      rest = lines.pop() ?? "";
      for (const line of lines) this.hear(...decode(line));
      if (rest.length > LONGEST_LINE) process.stdout.destroy();
    }).on("close", () => {
      if (this.loss && !this.loss.temporary) return;
      this.hear("lost", {
        code: "program_ended", message: "The license helper licet-seat has exited.", advice: "Restart the application.",
      });
    });
  }

  /** @param {string} line The request. */
  async awaitGrant(line) {
    const { signal, onWait } = this.request;
    let abort = () => {};
    let lastPlace = "";
    try {
      await new Promise((resolve, reject) => {
        abort = () => reject(cancelled());
        if (signal?.aborted) return abort();
        signal?.addEventListener("abort", abort);
        this.onLine = (word, { position, ahead, estimate, message }) => {
          if (GRANTS.includes(word)) return resolve(undefined);
          if (this.loss) return reject(this.loss);
          const place = {
            position: Number(position), ahead: Number(ahead), message,
            estimate: estimate ? Number(estimate) : undefined,
          };
          if (word !== "waiting" || JSON.stringify(place) === lastPlace) return;
          lastPlace = JSON.stringify(place);
          Promise.resolve(place).then(onWait).catch(reject);
        };
        this.process.stdin.write(line);
      });
    } finally {
      signal?.removeEventListener("abort", abort);
      this.onLine = () => {};
    }
  }

  /**
   * @param {string} word
   * @param {import("./protocol").Fields} fields
   */
  hear(word, fields) {
    const { onIdle, onNotice = console.warn } = this.request;
    if (GRANTS.includes(word)) {
      this.grant = fields;
      this.loss = undefined;
      this.deadline = node.performance.now() + Number(fields.for);
      if (this.confirmed()) this.graceEnd = Infinity;
    } else if (word === "lost" || word === "error") {
      this.loss = errorIn(fields, this.verb);
    } else if (word === "closed") {
      this.loss = released();
    } else if (word === "idle" && Number(fields.in) > 0) {
      this.news.push(() => onIdle?.(Number(fields.in)));
    } else if (word === "notice") {
      this.news.push(() => onNotice(fields.message));
    }
    this.onLine(word, fields);
  }

  /** The wall clock counts the time asleep, and the other clock can't be turned back. */
  confirmed() {
    return Date.now() < Number(this.grant.until) && node.performance.now() < this.deadline;
  }

  held() {
    return !this.closing && !this.loss && this.confirmed();
  }

  /**
   * Resolves to the reason why the seat can't be used, if there is one. It waits for an overdue confirmation.
   * @returns {Promise<LicetError | undefined>}
   */
  async whyNotHeld() {
    for (;;) {
      await readPipe();
      if (this.closing) return released();
      if (this.loss || this.confirmed()) return this.loss;
      this.graceEnd = Math.min(this.graceEnd, node.performance.now() + GRACE_MS);
      if (node.performance.now() >= this.graceEnd) {
        return new LicetError("unconfirmed", "The seat was not confirmed in time.",
          "Check your network, and that licet-seat is not suspended.", true);
      }
      await node.timers.setTimeout(50);
    }
  }

  /** Calls the application's callbacks from now on, and no longer keeps its process running. */
  watch() {
    // An exception in a callback must not look like a failure of this library's promise.
    const review = () => void this.whyNotHeld().then((loss) => queueMicrotask(() => this.report(loss)));
    this.onLine = review;
    this.watcher = setInterval(review, 1000).unref();
    review();
    this.process.unref();
    for (const pipe of [this.process.stdin, this.process.stdout]) {
      /** @type {import("node:net").Socket} */ (pipe).unref();
    }
  }

  /** @param {LicetError | undefined} loss */
  report(loss) {
    if (this.closing) return;
    const changed = loss?.temporary !== this.reportedLoss?.temporary;
    const news = this.news.splice(0);
    this.reportedLoss = loss;
    if (loss) {
      if (changed) this.request.onLost?.(loss);
      return;
    }
    if (changed) this.request.onRegained?.();
    for (const tell of news) tell();
  }

  /** Says at most once a second that the user is there, unless the child has stopped reading. */
  reportActivity() {
    const { stdin } = this.process;
    if (stdin.writable && stdin.writableLength === 0 && node.performance.now() >= this.nextActivity) {
      this.nextActivity = node.performance.now() + 1000;
      stdin.write("active\n");
    }
  }

  close() {
    if (!this.closing) {
      clearInterval(this.watcher);
      this.process.ref();
      this.process.stdin.end("close\n");
      const timeout = setTimeout(() => this.process.kill("SIGKILL"), CLOSE_MS);
      this.closing = this.exited.then(() => clearTimeout(timeout));
    }
    return this.closing;
  }
}

module.exports = { Child };
