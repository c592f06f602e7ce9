import { move } from '../../hosts/power/procedures.ts'
import { testSeries } from '../../hosts/power/series.ts'

testSeries(move)
