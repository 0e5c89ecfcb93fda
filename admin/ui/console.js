// Pages work without this script. It adds live numbers, filtering while typing, suggestions, the time zone
// and a button that copies.
"use strict";

const byId = id => document.getElementById(id);
const pauseMs = 2000, patienceMs = 30000, aimMs = 700;
let newest = 0, aimedUntil = 0, stream, timer;

// A row must not slip away from under a pointer that is about to click.
for (const kind of ["pointermove", "pointerdown"]) {
  addEventListener(kind, event => {
    if (event.target instanceof Element && event.target.closest("a, button")) aimedUntil = performance.now() + aimMs;
  });
}

// refresh fetches the page again, and replaces the parts that have no fields.
async function refresh() {
  const mine = ++newest;
  try {
    // @ts-ignore: TypeScript 4.8 doesn't know AbortSignal.timeout.
    const answer = await fetch(location.href, {headers: {"Licet-Refresh": "1"}, signal: AbortSignal.timeout(patienceMs)});
    const page = new DOMParser().parseFromString(await answer.text(), "text/html");
    while (performance.now() < aimedUntil) await new Promise(wake => setTimeout(wake, aimMs));
    if (mine !== newest) return;
    if (answer.redirected) return location.reload();
    if (answer.status >= 429) throw new Error(answer.statusText);
    for (const id of ["state", "numbers", "age"]) replace(byId(id), page.getElementById(id));
    document.title = page.title;
    Object.assign(document.body.dataset, page.body.dataset);
    byId("away").hidden = true;
  } catch {
    const shownAt = document.querySelector("#age time").textContent;
    byId("away").textContent = `The license server isn't responding. The data shown is from ${shownAt}.`;
    byId("away").hidden = false;
  }
}

// replace changes only what differs, so that focus, selection and a screen reader's place stay.
// A link that leads elsewhere is replaced whole: the focus must not slip to another person's seat.
function replace(old, fresh) {
  if (!old || !fresh || old.isEqualNode(fresh)) return;
  if (!old.cloneNode().isEqualNode(fresh.cloneNode())) return old.replaceWith(fresh);
  const before = [...old.childNodes], after = [...fresh.childNodes];
  after.forEach((node, i) => before[i] ? replace(before[i], node) : old.append(node));
  before.slice(after.length).forEach(node => node.remove());
}

// follow waits for the next change. A hidden tab does not: a browser has only six connections to a server.
function follow() {
  stream?.close();
  clearTimeout(timer);
  if (document.hidden || !document.body.dataset.index) return;
  const changed = async () => {
    stream.close();
    clearTimeout(timer);
    await refresh();
    timer = setTimeout(follow, pauseMs);
  };
  stream = new EventSource("/live?index=" + document.body.dataset.index);
  stream.onmessage = stream.onerror = changed;
  timer = setTimeout(changed, patienceMs);
}
document.addEventListener("visibilitychange", follow);
follow();

// A filter's text gets into the URL, so a license key or token that is pasted there goes to the search instead.
document.querySelector("form.filter")?.addEventListener("input", event => {
  const field = /** @type {HTMLInputElement} */ (event.target), search = /** @type {HTMLInputElement} */ (byId("q"));
  if (!search || !/^\W*(\w{6}\W*){8}$|(\w{5,7}-){7}\w{5}|(\w{6}-){5}\w|\w{48}|(\w{6} ){7}\w{6}/.test(field.value)) return;
  event.stopPropagation();
  [search.value, field.value] = [field.value, ""];
  field.blur(); // Enter would send the empty filter instead
  search.form.submit();
}, true);

for (const form of document.querySelectorAll("form[data-typing]")) {
  let typing;
  form.addEventListener("input", () => {
    clearTimeout(typing);
    typing = setTimeout(() => {
      // @ts-ignore: TypeScript doesn't know that URLSearchParams accepts a form's data.
      history.replaceState(null, "", "?" + new URLSearchParams(new FormData(form)));
      refresh();
    }, 250);
  });
}

// A text area can't have suggestions, so a list below it adds them.
for (const list of document.querySelectorAll("select")) {
  if (!list.dataset.adds) continue;
  list.hidden = false;
  list.addEventListener("change", () => {
    const field = /** @type {HTMLTextAreaElement} */ (byId(list.dataset.adds));
    const lines = new Set([...field.value.split("\n"), list.value]);
    field.value = [...lines].filter(line => line.trim()).join("\n");
    list.value = "";
  });
}

if (!document.cookie.includes("licet-zone=")) {
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  document.cookie = `licet-zone=${zone}; path=/; samesite=lax`;
  if (zone !== document.body.dataset.zone && document.body.dataset.index) refresh();
}

// A refresh replaces the buttons beside commands, so the document listens for them.
document.documentElement.classList.toggle("copies", !!navigator.clipboard);
document.addEventListener("click", async ({target}) => {
  if (!(target instanceof Element && target.matches("button.copy"))) return;
  await navigator.clipboard.writeText(target.previousElementSibling.textContent);
  target.textContent = "Copied";
});

if (byId("copier") && navigator.clipboard) {
  byId("copier").hidden = false;
  byId("copier").addEventListener("click", async () => {
    const field = /** @type {HTMLInputElement} */ (byId("copy"));
    field.select();
    await navigator.clipboard.writeText(field.value);
    byId("copier").textContent = "Copied";
  });
}
