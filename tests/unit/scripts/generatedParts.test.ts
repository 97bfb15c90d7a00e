import { updatedText } from "../../../scripts/generatedParts.ts";
import { read } from "../repository.ts";

const part = { file: "tests/stacks/Pulumi.prod.yaml", render: () => "east4" };

test("every match of a pattern is rewritten, and nothing else", async () => {
  expect(await updatedText({ ...part, marks: /(?<=us-)west1/g })).toBe(
    read(part.file).replaceAll("us-west1", "us-east4"),
  );
});

test("a pattern without a match is an error, so that a reworded page cannot go stale", async () => {
  await expect(updatedText({ ...part, marks: /reworded/g })).rejects.toThrow(
    `${part.file} has no match for /reworded/g`,
  );
});
