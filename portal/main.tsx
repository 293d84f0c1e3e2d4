/** The portal's entry point. */
import { render } from 'preact'
import { App } from './app/app.tsx'
import { registerWorker } from './app/offline.ts'
import './ui/theme.css'
import './ui/layout.css'
import './ui/controls.css'

render(<App />, document.getElementById('app')!)
void registerWorker()
