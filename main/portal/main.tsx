/** The portal's entry point. */
import { render } from 'preact'
import { App } from '../../portal/app/app.tsx'
import { registerWorker } from '../../portal/app/offline.ts'
import '../../portal/ui/theme.css'
import '../../portal/ui/layout.css'
import '../../portal/ui/controls.css'

render(<App />, document.getElementById('app')!)
void registerWorker()
