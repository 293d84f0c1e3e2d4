// The environment of a user who has Node and npm.

/** It lacks what `npm run` and tap add, so that nothing of the checkout stands in for the package's own. */
export function userEnvironment() {
  const folders = process.env.PATH.split(':').filter((path) => !path.includes('node_modules'))
  return {
    ...process.env,
    PATH: folders.join(':'),
    NODE_OPTIONS: undefined,
    npm_config_prefix: undefined,
    npm_config_local_prefix: undefined,
  }
}
