export { serfLimits } from './limits.ts'
