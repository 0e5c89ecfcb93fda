// The application of TestLanguages, which explains its commands.
"use strict";

const { spawn } = require("node:child_process");
const fs = require("node:fs");
const { createInterface } = require("node:readline");
const licet = require("licet");

const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const say = console.log;
/** @returns {Promise<string>} */
const read = async () => (await lines.next()).value ?? process.exit();
const setting = async () => (await read()) || undefined;
const compute = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);

/**
 * @param {string} word
 * @param {licet.LicetError} e
 */
function tell(word, e) {
  say(`${word} ${e.code} ${e.temporary ? "temporary" : "final"}|${e.message}|${e.advice}`);
}

/** @type {licet.Seat} */
let seat;
/** @type {licet.HoldRequest} */
const request = {
  onLost: (e) => tell("lost", e),
  onRegained: () => say("regained"),
  onIdle: (seconds) => say(seconds > 0 ? "idle soon" : "idle never"),
  onNotice: (message) => say(`notice ${message}`),
};

/** @param {string} command */
async function take(command) {
  const cancel = new AbortController();
  seat = await licet.seat("cad", {
    ...request,
    wait: command !== "take",
    signal: cancel.signal,
    onWait(place) {
      say(`waiting ${place.message ?? place.position}`);
      if (command === "cancel") cancel.abort();
    },
  });
  say("held");
}

const borrowed = (/** @type {Date} */ until) => say(`borrowed ${until.toISOString()}`);
const written = () => say("written");

/** @type {Record<string, (command: string) => unknown>} */
const commands = {
  take,
  wait: take,
  cancel: take,
  check: () => seat.check().then(() => say(seat.borrowedUntil ? "held borrowed" : "held")),
  cut: () => say(`cut ${seat.cutUntil?.toISOString() ?? "none"}`),
  contract: () => say(`${seat.trial ? "trial" : "bought"} ${seat.contractEnds?.toISOString() ?? "none"}`),
  value: () => say(`value ${seat.values.edition}`),
  resources: () =>
    say("resources", seat.resources.map((x) => `${x.number}/${x.name}/${x.values.address ?? ""};`).join("")),
  active: () => seat.active(),
  close: () => seat.close().then(() => say("closed")),
  spawn: () => spawn("sleep", ["600"]).on("spawn", () => say("spawned")),
  settings: () => Object.assign(request, {
    vendor: "acme", client: "ws-9", project: "bridge", costCentre: "4711", released: new Date("2026-09-01"),
    groups: ["design", "lyon"], count: 2, ttl: 77,
  }),
  "rig-b": () => Object.assign(request, { seat: "rig-b", job: "nightly 7" }),
  where: () => Object.assign(request, { where: { bus: ["can", "wifi"] } }),
  typo: () => Object.assign(request, { licenseKey: "ABC" }),
  three: () => Object.assign(request, { seat: undefined, count: 3 }),
  borrow: () => licet.borrow("cad", 2, request).then(borrowed),
  activate: () => licet.borrow("cad", licet.LONGEST, request).then(borrowed),
  return: () => licet.returnBorrow("cad", request).then(() => say("returned")),
  async start() {
    seat = await licet.activate("cad", { ...request, onNotice: undefined });
    say("held");
  },
  move: async () => borrowed(await licet.move("cad", { ...request, moveFrom: await setting() })),
  "write-request": async () =>
    licet.writeRequest("cad", await read(), { ...request, moveFrom: await setting() }).then(written),
  "load-response": async () => borrowed(await licet.loadResponse("cad", await read(), request)),
  "write-return": async () => licet.writeReturn("cad", await read(), request).then(written),
  async spend() {
    const used = await licet.use("export", 3, request);
    const reserved = await licet.reserve("export", 5, request);
    const settled = await licet.settle("export", reserved.reservation, 2, request);
    say(`spent ${used.left} ${reserved.reserved} ${settled.used} ${(await licet.balance("export", request)).left}`);
  },
  mistype: () => {
    Object.assign(request, { vendorkey: request.vendorKey });
    delete request.vendorKey;
  },
  async block() {
    const file = await read();
    say("blocked");
    while (!fs.existsSync(file)) compute();
    say(`unblocked ${seat.held}`);
    await commands.check("check");
  },
  async loop() {
    say("working");
    for (;;) {
      await seat.check();
      compute();
    }
  },
  quit: () => process.stdin.destroy(),
};

async function main() {
  for (const name of ["pool", "user", "vendorKey", "connection", "program", "sha256"]) {
    const value = await setting();
    if (value) Object.assign(request, { [name]: value });
  }
  for (let command = ""; command !== "quit";) {
    command = await read();
    try {
      await commands[command](command);
    } catch (e) {
      if (!(e instanceof licet.LicetError)) throw e;
      tell("error", e);
    }
  }
}

main();
