import { blocksBelow } from "../../e2e/harness/page";
import { FILES, read } from "../repository";

// The lab's tests type the commands below a heading of the manual. Most of them run only before a release, so a renamed
// heading would go unnoticed until then.

const CALLS = FILES.filter((file) => /^tests\/(e2e|soak|bench)\/.*\.ts$/.test(file)).flatMap((file) =>
  [...read(file).matchAll(/(?<!function )blocksBelow\((?:\s*"([^"]+)",\s*"([^"]+)",?\s*\))?/g)].map(
    ([, page, heading]) => ({ file, page, heading }),
  ),
);

test.each(CALLS)("$file finds commands below $heading in $page", ({ page, heading }) => {
  if (!page || !heading) throw new Error("give blocksBelow string literals, so that this test can read them");
  expect(blocksBelow(page, heading)).not.toEqual([]);
});
