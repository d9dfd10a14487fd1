import { Injectable, Module } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { Cron, ScheduleModule } from "@nestjs/schedule";
import { once } from "tenure-client";
import { report } from "./job.js";

@Injectable()
class Reports {
  private stopping = false;
  private calls = new Set<Promise<unknown>>();

  @Cron("* * * * * *")
  async tick() {
    if (this.stopping) return;
    const call = once("report", "* * * * * *", report);
    this.calls.add(call);
    await call.finally(() => this.calls.delete(call));
  }

  async onModuleDestroy() {
    this.stopping = true;
    await Promise.allSettled(this.calls);
  }
}

@Module({ imports: [ScheduleModule.forRoot()], providers: [Reports] })
class App {}

NestFactory.createApplicationContext(App).then((app) => app.enableShutdownHooks());
