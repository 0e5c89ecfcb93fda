// index.d.ts documents these calls. Node finds their names for ES modules only if they are assigned to `exports`.
"use strict";

const { Child } = require("./child");
const { LicetError } = require("./protocol");

/** @typedef {import("./protocol").Fields} Fields */

/**
 * @param {string} prefix
 * @param {Fields} fields
 */
function under(prefix, fields) {
  const found = Object.entries(fields).filter(([name]) => name.startsWith(prefix));
  return Object.fromEntries(found.map(([name, value]) => [name.slice(prefix.length), value]));
}

/** @param {Fields} grant */
function resourcesIn(grant) {
  const resources = [];
  while (`resource.${resources.length}.number` in grant) {
    /** @type {Fields} */
    const fields = under(`resource.${resources.length}.`, grant);
    resources.push({ number: Number(fields.number), name: fields.name, values: under("value.", fields) });
  }
  return resources;
}

/**
 * @param {Parameters<typeof Child.ask>} request
 * @returns {Promise<import("./index").Seat>}
 */
async function hold(...request) {
  const child = await Child.ask(...request);
  child.watch();
  const time = (/** @type {string} */ name) => (child.grant[name] ? new Date(child.grant[name]) : undefined);
  return {
    get held() { return child.held(); },
    async check() {
      const loss = await child.whyNotHeld();
      if (loss) throw loss;
    },
    active: () => child.reportActivity(),
    close: () => child.close(),
    get pool() { return child.grant.pool; },
    get values() { return under("value.", child.grant); },
    get resources() { return resourcesIn(child.grant); },
    get trial() { return "trial" in child.grant; },
    get contractEnds() { return time("contract_ends"); },
    get borrowedUntil() { return time("expires"); },
    get cutUntil() { return time("cut_until"); },
  };
}

/** @param {Parameters<typeof Child.ask>} request */
async function perform(...request) {
  const child = await Child.ask(...request);
  await child.close();
  return child.grant;
}

/**
 * @param {Parameters<typeof Child.ask>} request
 * @returns {Promise<import("./index").Uses>}
 */
async function countUses(...request) {
  const fields = await perform(...request).catch((error) => {
    if (request[0] === "balance" || !["program_ended", "cancelled"].includes(error.code)) throw error;
    throw new LicetError("outcome_unknown", "The call was interrupted, so the uses may have been counted.",
      "Check the balance before you ask again.");
  });
  return {
    left: Number(fields.left),
    overdraftLeft: Number(fields.overdraft_left),
    used: Number(fields.used),
    overage: Number(fields.overage),
    reserved: Number(fields.reserved),
    returns: fields.returns ? new Date(fields.returns) : undefined,
    reservation: fields.reservation ?? "",
  };
}

const expiry = (/** @type {Fields} */ grant) => new Date(grant.expires);
const nothing = () => {};

/** @type {typeof import("./index").LicetError} */
exports.LicetError = LicetError;

exports.LONGEST = 3650;

/** @type {typeof import("./index").seat} */
exports.seat = (product, request = {}) => hold("take", request, { product, wait: request.wait ? 1 : undefined });

/** @type {typeof import("./index").activate} */
exports.activate = (product, request = {}) => hold("activate", request, { product });

/** @type {typeof import("./index").borrow} */
exports.borrow = (product, days, request = {}) => perform("borrow", request, { product, days }).then(expiry);

/** @type {typeof import("./index").returnBorrow} */
exports.returnBorrow = (product, request = {}) => perform("return", request, { product }).then(nothing);

/** @type {typeof import("./index").move} */
exports.move = (product, request = {}) => perform("move", request, { product }).then(expiry);

/** @type {typeof import("./index").writeRequest} */
exports.writeRequest = (product, file, request = {}) =>
  perform("write_request", request, { product, file }).then(nothing);

/** @type {typeof import("./index").loadResponse} */
exports.loadResponse = (product, file, request = {}) =>
  perform("load_response", request, { product, file }).then(expiry);

/** @type {typeof import("./index").writeReturn} */
exports.writeReturn = (product, file, request = {}) =>
  perform("write_return", request, { product, file }).then(nothing);

/** @type {typeof import("./index").use} */
exports.use = (product, count, request = {}) => countUses("use", request, { product, count });

/** @type {typeof import("./index").reserve} */
exports.reserve = (product, count, request = {}) => countUses("reserve", request, { product, count });

/** @type {typeof import("./index").settle} */
exports.settle = (product, reservation, count, request = {}) =>
  countUses("settle", request, { product, reservation, count });

/** @type {typeof import("./index").balance} */
exports.balance = (product, request = {}) => countUses("balance", request, { product });
