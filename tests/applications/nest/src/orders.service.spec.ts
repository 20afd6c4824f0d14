import { NestFactory } from "@nestjs/core";
import { AppModule } from "./app.module";
import { OrdersService } from "./orders.service";

test("a placed order is shipped", async () => {
  const app = await NestFactory.createApplicationContext(AppModule, { logger: false });
  const orders = app.get(OrdersService);
  const shipped = new Promise((resolve) =>
    jest.spyOn(orders, "ship").mockImplementation(async (order) => resolve(order)),
  );

  await orders.place({ id: "o1" });
  expect(await shipped).toEqual({ id: "o1" });
  await app.close();
});
