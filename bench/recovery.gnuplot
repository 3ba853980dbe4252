# Draws the missed requests of `bench/recovery service` as paired bars. The variables are `table`, `picture` and
# `other`, the name of the second system. A row has the title of a phase, and the percentages of Gramme and the other.
set terminal svg size 720,340 font "sans-serif,14" background rgb "white"
set output picture
set title "Requests that fail or take more than 300 ms (less is better)" font ",16"
stats table using 2:3 nooutput
set xrange [0:1.4 * (STATS_max_x > STATS_max_y ? STATS_max_x : STATS_max_y) + 0.1]
set yrange [STATS_records - 0.5:-0.5]
set border 2
unset xtics
set ytics scale 0 nomirror
unset key

OURS = "#2050b0"
THEIRS = "#b05000"
caption(name, share) = sprintf(share == 0 ? "%s: %.0f%%" : share < 1 ? "%s: %.2f%%" : "%s: %.1f%%", name, share)
plot table using ($2 / 2):($0 - 0.19):($2 / 2):(0.17) with boxxyerror fill solid noborder lc rgb OURS, \
     table using ($3 / 2):($0 + 0.19):($3 / 2):(0.17) with boxxyerror fill solid noborder lc rgb THEIRS, \
     table using 2:($0 - 0.19):(caption("Gramme", $2)) with labels left offset 0.6, 0 textcolor rgb OURS, \
     table using 3:($0 + 0.19):(caption(other, $3)) with labels left offset 0.6, 0 textcolor rgb THEIRS, \
     table using (0):0:ytic(1) with dots lc rgb "black"
