import { describeGuarantee } from "@mqb/core";
import * as z from "zod";
import { load } from "../configuration/load.ts";
import { defineOperation } from "../operation.ts";
import { explainRetry } from "./explain-retry.ts";
import { documentInput, problemSchema, toProblems } from "./problems.ts";

export const check = defineOperation({
  name: "check",
  description: "Validate a configuration without connecting",
  mutates: false,
  input: z.strictObject({
    document: documentInput,
    variables: z.record(z.string(), z.string()).optional().describe("The variables that `document` can expand"),
  }),
  output: z.object({
    source: z.string(),
    ok: z.boolean(),
    errors: z.number(),
    warnings: z.number(),
    notes: z.number(),
    routes: z.array(
      z.object({
        name: z.string(),
        enabled: z.boolean(),
        ok: z.boolean(),
        guarantee: z.string().optional(),
        guarantee_reason: z.string().optional(),
        retry: z.array(z.string()).optional().describe("For a route with retry: its attempts, its store and its key"),
      }),
    ),
    problems: z.array(problemSchema),
  }),
  async run(input, context) {
    const { name: source, folder, configuration, routes, problems, registry } = await load(context, input);
    const count = (level: string): number => problems.filter((problem) => problem.level === level).length;
    return {
      source,
      ok: count("error") === 0,
      errors: count("error"),
      warnings: count("warning"),
      notes: count("note"),
      routes: configuration.routes.map(({ name, enabled }) => {
        const plan = routes.find((route) => route.name === name)?.plan;
        const guarantee = plan && {
          guarantee: plan.guarantee.level,
          guarantee_reason: describeGuarantee(plan.guarantee),
        };
        return {
          name,
          enabled,
          ok: !enabled || plan !== undefined,
          ...guarantee,
          retry: plan && explainRetry(plan, registry),
        };
      }),
      problems: toProblems(problems, folder, context),
    };
  },
});
