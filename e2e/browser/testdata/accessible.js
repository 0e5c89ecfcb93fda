// The rules of WCAG 2.2 AA that these pages could break: labels, names, contrast, focus and reflow. It returns what is wrong.
(() => {
  const faults = [], all = selector => [...document.querySelectorAll(selector)];
  const want = (holds, what, e) => holds || faults.push(what + (e ? ": " + e.outerHTML.slice(0, 120) : ""));
  const light = colour => colour.match(/[\d.]+/g).slice(0, 3).map(x => x / 255)
    .reduce((sum, x, i) => sum + [.2126, .7152, .0722][i] * (x <= .04045 ? x / 12.92 : ((x + .055) / 1.055) ** 2.4), .05);
  const behind = e => (c => c === "rgba(0, 0, 0, 0)" ? behind(e.parentElement) : c)(getComputedStyle(e).backgroundColor);
  const contrast = (a, b) => Math.max(light(a) / light(b), light(b) / light(a));

  want(document.documentElement.lang && document.title && all("main h1").length === 1, "no language, title or single heading");
  want(document.documentElement.scrollWidth <= innerWidth, "the page is wider than the screen");
  for (const e of all(".wide")) want(e.scrollWidth <= e.clientWidth, "a table is wider than the screen", e);
  for (const e of all(".button, button, input, select, nav a").filter(e => e.checkVisibility())) {
    const box = e.getBoundingClientRect();
    want(box.left >= 0 && box.right <= innerWidth && (box.height >= 24 || e.matches("[type=checkbox], [type=radio]")), "out of reach", e);
  }
  want(innerWidth < 1280 || document.querySelector("header").offsetHeight < 60, "the menu takes more than a line");
  want(new Set(all("[id]").map(e => e.id)).size === all("[id]").length, "an id is there twice");
  const blocked = location.protocol === "file:" ? "script" : "[style], style, script:not([src])";
  want(all(blocked).length === 0, "the policy blocks a style or a script");
  want(/^\/(cluster|manual)/.test(location.pathname) || !/\b(raft|leader|quorum|follower|voter)/i.test(document.body.innerText), "a word of Raft");
  for (const e of all("input:not([type=hidden]), select, textarea")) {
    want(e.labels[0]?.textContent.trim(), "no label", e);
    want(e.type === "checkbox" || contrast(getComputedStyle(e).borderColor, behind(e)) >= 3, "a faint border", e);
  }
  for (const e of all("a, button, th, h1, h2")) want(e.textContent.trim() && (e.ariaLabel ?? e.textContent).includes(e.textContent), "no name, or another one", e);
  for (const e of all("[aria-describedby]")) want(document.getElementById(e.getAttribute("aria-describedby")), "no description", e);
  for (const e of all("body *")) {
    if (e.checkVisibility() && [...e.childNodes].some(n => n.nodeType === Node.TEXT_NODE && n.data.trim())) {
      want(contrast(getComputedStyle(e).color, behind(e)) >= 4.5, "faint text", e);
    }
  }
  for (const e of all("a, button, input, select, textarea, .wide").filter(e => e.checkVisibility())) {
    e.focus({focusVisible: true, preventScroll: true});
    want(e.tabIndex === 0 && document.activeElement === e && getComputedStyle(e).outlineStyle !== "none", "no visible focus", e);
  }
  /** @type {HTMLElement} */ (document.activeElement).blur();
  return faults.join("\n");
})()
