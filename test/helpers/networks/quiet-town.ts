// The example's `Town`, with a slow heartbeat and few processes.
import { join } from 'node:path'
import { Town } from '../../../examples/reconfigure/town.ts'
import { eventually } from '../dev.ts'
import { electAtOnce, startNodeHere } from './node-here.ts'
import { createQuietNetwork, slowHeartbeat } from './quiet-network.ts'

export class QuietTown extends Town {
  #stele
  #apart

  /**
   * `stele` runs a command and returns its JSON. The nodes of the members in `apart` are processes,
   * and can be killed. The others run in this process, and can only retire.
   */
  constructor(directory, { stele, apart }) {
    super(directory)
    this.#stele = stele
    this.#apart = apart
  }

  async start(count) {
    const { members } = await createQuietNetwork(this.directory, count)
    for (const { member, name, folder, config } of members) {
      const custodian = join(folder, 'custodian.yaml')
      const governance = join(folder, 'governance.json')
      this.posts.push({ member, node: member, name, folder, config, custodian, governance })
    }
    await Promise.all(this.posts.map((post) => this.boot(post)))
    const here = this.posts.flatMap(({ child }) => child.parts ?? [])
    await electAtOnce(here, count)
  }

  async boot(post) {
    if (this.#apart.includes(post.member)) {
      await slowHeartbeat(post.config)
      return super.boot(post)
    }
    const { rpc, metrics, parts, stop, halt } = await startNodeHere(post.config)
    post.child = { ready: { rpc, metrics }, parts, stop, halt }
    post.rpc = rpc
  }

  async decide([first, ...others], ...change) {
    const { proposal } = await this.#govern(first, 'propose', ...change)
    for (const member of others) await this.#govern(member, 'vote', proposal, '--rpc', this.urls[0])
    // The last vote went through another node, and the next steps ask the first one.
    await eventually(
      () => this.membership(),
      ({ proposals }) =>
        proposals.some((each) => each.proposal === proposal && each.state === 'passed'),
    )
  }

  #govern(member, ...args) {
    const { custodian, governance } = this.post(member)
    return this.#stele('member', ...args, '--config', custodian, '--governance', governance)
  }

  membership() {
    return this.#stele('member', 'list', '--rpc', this.urls[0])
  }

  async settled() {
    return (await this.#stele('member', 'wait', '--rpc', this.urls[0], '--seconds', '120')).voters
  }

  async stop() {
    await Promise.all(this.running.map(({ child }) => (child.halt ?? child.stop)()))
  }
}
