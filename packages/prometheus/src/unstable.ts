/** The parts that the mqb command uses for its own `/metrics`. They may change in any version. */

export { familiesOf, type Measurements } from "./families.ts";
export { FamilyMetric } from "./family-metric.ts";
