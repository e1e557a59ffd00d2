//! The timeline of faults above the charts. Each fault gets a row, with a labeled bar from its start to its end.

use kvs_process::time::Time;
use kvs_sim::explore::FaultPeriod;
use yew::prelude::*;

const ROW_HEIGHT_PX: usize = 20;
/// The space above and below a bar.
const BAR_MARGIN_PX: usize = 2;
const BAR_HEIGHT_PX: usize = ROW_HEIGHT_PX - 2 * BAR_MARGIN_PX;
/// The distance from the top of a row to the baseline of its label.
const BASELINE_PX: usize = 14;
/// A bar that starts at least this far along the timeline has its label on the left, where there is more room.
const LABEL_LEFT_FROM_PERCENT: f64 = 55.0;

/// Renders the faults on a timeline from zero to `end`. Renders nothing if there are no faults.
pub(super) fn fault_timeline(periods: &[FaultPeriod], end: Time) -> Html {
    if periods.is_empty() {
        return Html::default();
    }

    let bars = periods.iter().enumerate().map(|(row, period)| bar(period, row, end));
    let height = periods.len() * ROW_HEIGHT_PX;
    let descriptions: Vec<String> = periods
        .iter()
        .map(|period| format!("{} from {} to {}", period.describe(), period.from, period.until))
        .collect();
    html! {
        <div class="lane-strip faults">
            <span class="of">{ "Faults" }</span>
            <div class="series" role="img" aria-label={descriptions.join("; ")} data-testid="faults">
                <svg height={height.to_string()} width="100%" aria-hidden="true">{ for bars }</svg>
            </div>
            <span class="says"></span>
        </div>
    }
}

fn bar(period: &FaultPeriod, row: usize, end: Time) -> Html {
    let percent = |time: Time| time.as_us() as f64 / end.as_us().max(1) as f64 * 100.0;
    let left = percent(period.from);
    let right = percent(period.until);
    let top = row * ROW_HEIGHT_PX;
    let baseline = (top + BASELINE_PX).to_string();

    html! {
        <g>
            <rect x={format!("{left:.2}%")} y={(top + BAR_MARGIN_PX).to_string()}
                width={format!("{:.2}%", right - left)} height={BAR_HEIGHT_PX.to_string()} rx="3" />
            if left < LABEL_LEFT_FROM_PERCENT {
                <text x={format!("{right:.2}%")} dx="6" y={baseline}>{ period.describe() }</text>
            } else {
                <text x={format!("{left:.2}%")} dx="-6" y={baseline} text-anchor="end">{ period.describe() }</text>
            }
        </g>
    }
}
