/** The portal's entry point. */
import { render } from 'preact'
import { AddOnsContext } from '../../portal/app/add-on.ts'
import { App } from '../../portal/app/app.tsx'
import { registerWorker } from '../../portal/app/offline.ts'
import { watchExpiry } from '../../portal/resume/expiry.ts'
import { ADD_ONS } from './add-ons.ts'
import '../../portal/ui/theme.css'
import '../../portal/ui/layout.css'
import '../../portal/ui/controls.css'

render(
  <AddOnsContext.Provider value={ADD_ONS}>
    <App />
  </AddOnsContext.Provider>,
  document.getElementById('app')!,
)
void registerWorker()
watchExpiry()
