import { REPORTS } from "../api/reports.ts";
import { needs } from "../needs.ts";
import { read } from "./repository.ts";

const { test } = needs("Linux");

test.each(Object.entries(REPORTS))(
  "%s is up to date; if the change breaks no user's program or script, accept it with `npm run api`",
  (file, render) => {
    expect(render()).toBe(read(file));
  },
);
