// The example's `Town`, whose nodes all have a slow heartbeat.
import { Town } from '../../examples/reconfigure/town.ts'
import { createQuietNetwork, slowHeartbeat } from './quiet-network.ts'

export class QuietTown extends Town {
  async start(count) {
    await createQuietNetwork(this.directory, count)
    await super.start(count)
  }

  async boot(post) {
    await slowHeartbeat(post.config)
    await super.boot(post)
  }
}
