import { durationText, threeDigits } from '@hearsay/input/duration'
import { t } from '../../i18n/index.ts'
import { formatBytes } from '../../logic/format.ts'
import { history } from '../../state/history.ts'
import { LineChart } from './line-chart.tsx'

const perSecond = (value: number): string => `${threeDigits(value)} /s`

/**
 * Charts of this agent's metrics, on the same time axis as the members' timelines. The last four
 * charts are collapsed until the user opens them.
 */
export function Charts() {
  const each = 1_000 / (history.value?.intervalMs ?? 1_000)
  return (
    <>
      <LineChart
        title={t('columnRoundTrip')}
        about={t('roundTripAll')}
        columns={['roundTripMs']}
        format={durationText}
      />
      <LineChart
        title={t('chartPackets')}
        about={t('eachSecond')}
        columns={['packetsIn', 'packetsOut']}
        times={each}
        format={perSecond}
      />
      <details class="more">
        <summary>{t('moreCharts')}</summary>
        <LineChart
          title={t('chartBytes')}
          about={t('eachSecond')}
          columns={['bytesIn', 'bytesOut']}
          times={each}
          format={(value) => `${formatBytes(value)}/s`}
        />
        <LineChart
          title={t('chartProbes')}
          about={t('chartProbesAbout')}
          columns={['probesFailed']}
          format={threeDigits}
        />
        <LineChart
          title={t('chartQueue')}
          about={t('chartQueueAbout')}
          columns={['queue']}
          format={threeDigits}
        />
        <LineChart
          title={t('chartHealth')}
          about={t('chartHealthAbout')}
          columns={['health']}
          format={threeDigits}
        />
      </details>
    </>
  )
}
