// The environment of a user whose own Node is the oldest that Stele supports.
import { installNode20 } from '../outside/node-20.ts'

/** It lacks what `npm run` and tap add: the checkout's Node 26 must not stand in for the user's. */
export async function userEnvironment() {
  const others = process.env.PATH.split(':').filter((path) => !path.includes('node_modules'))
  return {
    ...process.env,
    PATH: [await installNode20(), ...others].join(':'),
    NODE_OPTIONS: undefined,
    npm_config_prefix: undefined,
    npm_config_local_prefix: undefined,
  }
}
