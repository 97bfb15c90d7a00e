import { MACHINE_SERIES, seriesName, seriesOf } from "../../../../core/settings/machineSeries.ts";

test.each([
  ["n2-standard-4", "n2"],
  ["n4-custom-4-8192", "n4"],
  ["custom-4-8192", "n1"],
  ["f1-micro", "n1"],
  ["g1-small", "n1"],
  ["e2-medium", "e2"],
])("%s belongs to the series %s", (machineType, name) => {
  expect(seriesName(machineType)).toBe(name);
  expect(seriesOf(machineType)).toBe(MACHINE_SERIES[name]);
});

test.each(["m3-ultramem-32", "constructor-1", ""])("%j belongs to no known series", (machineType) => {
  expect(seriesOf(machineType)).toBeUndefined();
});
