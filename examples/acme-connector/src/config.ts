import { tlsSchema } from "@mqb/net";
import { headersField, messageField } from "@mqb/sdk";
import * as z from "zod";

export const schema = z
  .strictObject({
    url: z.url({ protocol: /^acme$/ }).meta({ description: "The server.", examples: ["acme://localhost:7000"] }),
    queue: z
      .string()
      .min(1)
      .meta({ description: "The name of the queue.", examples: ["orders"] }),
    tls: tlsSchema.nullish(),
    headers: headersField("Headers"),
    priority: messageField("The priority of each job, from 0 to 9."),
  })
  .meta({ "x-mqb-plaintext": { schemes: { acme: "tls.required" } } });

export type Config = z.output<typeof schema>;
