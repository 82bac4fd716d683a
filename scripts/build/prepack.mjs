// pnpm runs this script for an install from a git URL, which needs a build. It runs `prepare` too, but
// from inside its clone, so prepare.mjs takes that for an install in a checkout. npm needs no build
// here: it builds in prepare.mjs, and its script `pack` builds by itself.
if (!process.env.npm_config_user_agent?.startsWith('npm/')) await import('../build.mjs')
