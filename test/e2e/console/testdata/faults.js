// Returns the faults of the page or its open dialog, one a line. It runs in the page, after axe-core.
window.findFaults = async (coloursOnly) => {
  const scope = document.querySelector("dialog[open]") ?? document.documentElement;
  const describe = (e) => e.outerHTML.slice(0, 120);
  const { violations } = await axe.run(scope, {
    preload: false, resultTypes: ["violations"], selectors: false,
    ...(coloursOnly && { runOnly: ["color-contrast", "link-in-text-block"] }),
  });
  const faults = violations.flatMap((v) => v.nodes.slice(0, 3).map((n) => `${v.id}: ${n.html.slice(0, 200)}: ${n.failureSummary}`));
  if (coloursOnly) return faults.join("\n");

  for (const e of [scope, ...scope.querySelectorAll("*")]) {
    const scrolls = e === scope || /auto|scroll/.test(getComputedStyle(e).overflowX);
    if (scrolls && e.scrollWidth > e.clientWidth + 1) faults.push(`scrolls sideways by ${e.scrollWidth - e.clientWidth} px: ${describe(e)}`);
  }

  // Without a positive tabindex, which axe refuses, Tab follows the document. Each stop must then be
  // below its predecessor or to the right of it.
  const stops = [...(scope.querySelector("main") ?? scope).querySelectorAll("a[href], button, input, select, textarea, summary, [tabindex]")]
    .filter((e) => e.tabIndex >= 0 && !e.disabled && e.checkVisibility())
    .filter((e) => getComputedStyle(e.parentElement).position !== "sticky" && !e.closest(".menu > div")); // these float
  stops.slice(1).forEach((e, i) => {
    const a = stops[i].getClientRects()[0], b = e.getClientRects()[0];
    const above = b.bottom <= a.top + 1, below = b.top >= a.top + Math.min(a.height, 16) / 2;
    if (above ? b.left <= a.left : !below && b.right <= a.left) faults.push(`Tab goes backwards from ${describe(stops[i])} to ${describe(e)}`);
  });
  return faults.join("\n");
};
