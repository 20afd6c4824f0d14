import * as z from "zod";

export const order = z.object({ id: z.string() });

export async function ship({ id }: z.infer<typeof order>): Promise<void> {
  console.log(`shipping ${id}`); // call your database or an API here
}
