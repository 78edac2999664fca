/** A NestJS application that counts its visitors. */

import { Controller, Get, Inject, Module } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import type { HearsayNode } from 'hearsay'
import { STORE, StoreModule } from './store-module.js'

@Controller()
class VisitsController {
  @Inject(STORE) private readonly store!: HearsayNode

  @Get()
  async visit(): Promise<string> {
    return `Hello, visitor ${await this.store.counter('visits').add(1)}`
  }
}

@Module({ imports: [StoreModule], controllers: [VisitsController] })
class AppModule {}

const app = await NestFactory.create(AppModule)
app.enableShutdownHooks()
await app.listen(process.env.PORT ?? 3000, '127.0.0.1')
