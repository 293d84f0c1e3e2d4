/** The portal's entry point. */
import { render } from 'preact'
import { App } from './app/app.tsx'
import './ui/theme.css'
import './ui/layout.css'
import './ui/controls.css'

render(<App />, document.getElementById('app')!)
