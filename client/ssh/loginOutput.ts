// A login's startup files, such as .bashrc, can print text before the command runs. So a script first prints a line of
// its own, and only what follows that line is its output.

/** It is searched for anywhere, because the login's text need not end with a newline. */
export const OUTPUT_BEGINS = "__ETCD_ON_GCE_OUTPUT_BEGINS__\n";

export function withOutputMarked(script: string): string {
  return `echo ${OUTPUT_BEGINS}${script}`;
}

/** Returns all of the text if the script never ran. */
export function withoutLoginOutput(stdout: string): string {
  const position = stdout.indexOf(OUTPUT_BEGINS);
  return position < 0 ? stdout : stdout.slice(position + OUTPUT_BEGINS.length);
}

/** The same for a binary stream. It passes on nothing if the script never ran. */
export async function* skipLoginOutput(chunks: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
  let hasBegun = false;
  let searched = Buffer.alloc(0);
  for await (const chunk of chunks) {
    if (hasBegun) {
      yield chunk;
      continue;
    }
    // The line can be split between chunks.
    searched = Buffer.concat([searched.subarray(-OUTPUT_BEGINS.length), chunk]);
    const position = searched.indexOf(OUTPUT_BEGINS);
    hasBegun = position >= 0;
    if (hasBegun) yield searched.subarray(position + OUTPUT_BEGINS.length);
  }
}
