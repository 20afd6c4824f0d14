import { NestFactory } from "@nestjs/core";
import { AppModule } from "./app.module";
import { OrdersService } from "./orders.service";

async function bootstrap(): Promise<void> {
  const app = await NestFactory.createApplicationContext(AppModule);
  app.enableShutdownHooks();
  await app.get(OrdersService).place({ id: "o1" });
}

void bootstrap();
