// `stele docs`: serves the manual on this machine, and opens it in a browser.
import { spawn } from 'node:child_process'
import type { Command } from 'commander'
import { errorCode } from '../../primitives/error.ts'
import { integer } from '../support/command-options.ts'
import { serveManual } from '../support/manual-server.ts'
import { print, printJson, say } from '../support/output.ts'

interface DocsOptions {
  readonly port?: number
  readonly json?: boolean
}

/** Opens the address in the program that `BROWSER` names, or else in the desktop's browser. */
function openInBrowser(url: string): void {
  const { BROWSER, DISPLAY, WAYLAND_DISPLAY } = process.env
  if (!BROWSER && !DISPLAY && !WAYLAND_DISPLAY) return
  const program = BROWSER || 'xdg-open'
  const report = (reason: string | undefined): void =>
    say(`${program} opened no browser (${reason}); open the address yourself`)
  // In a process group of its own, the browser outlives Ctrl-C.
  spawn(program, [url], { stdio: 'ignore', detached: true })
    .on('error', (error) => report(errorCode(error)))
    .on('exit', (code) => {
      if (code) report(`exit code ${code}`)
    })
    .unref()
}

export function register(program: Command): void {
  program
    .command('docs')
    .description('open the manual in a browser, with its search; Ctrl-C stops serving it')
    .option('--port <n>', 'port on 127.0.0.1 (default: a free port)', integer(1024, 65_535))
    .option('--json', 'print the address as one line of JSON, and open no browser')
    .addHelpText(
      'after',
      `
Examples:
  stele docs
  stele docs --port 8700
  BROWSER=firefox stele docs

The manual is part of the package, and needs no internet. To read it on another machine, forward
its port with SSH.`,
    )
    .action(async ({ port = 0, json = false }: DocsOptions) => {
      const stopping = new AbortController()
      const url = await serveManual({ port, signal: stopping.signal })
      for (const name of ['SIGINT', 'SIGTERM'] as const) process.on(name, () => stopping.abort())
      if (json) return printJson({ url })
      print(`Read the manual: ${url}\nCtrl-C stops serving it.`)
      openInBrowser(url)
    })
}
