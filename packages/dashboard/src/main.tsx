import { render } from 'preact'
import { keepFocus } from './parts/keep-focus.ts'
import { escapeInvisibleText } from './parts/visible-text.ts'
import { connectWhileVisible } from './state/connection.ts'
import { applyPreferences } from './state/preferences.ts'
import { followAddress } from './state/route.ts'
import { App } from './views/shell/app.tsx'
import { listenToKeys } from './views/shell/shortcuts.ts'

const root = document.getElementById('app')
if (root === null) throw new Error('The page has no element #app.')
escapeInvisibleText()
applyPreferences()
followAddress()
listenToKeys()
keepFocus(root)
render(<App />, root)
connectWhileVisible()
