# Draws the timeline of `bench/recovery service`, with one panel for each system. The variables are `table`, `picture`
# and `other`, the name of the second system or an empty string. A row is one of:
#   SYSTEM second TIME P99_MS MISSED_PERCENT
#   SYSTEM phase  TIME NAME   0
panels = other eq "" ? 1 : 2
stats table using 3 nooutput
set terminal svg size 960,340 * panels font "sans-serif,12" background rgb "white"
set output picture
set multiplot layout panels,1
set xrange [0:STATS_max + 1]
set xlabel "seconds"
set logscale y
set yrange [0.5:200000]
set ytics (1, 10, 100, 300, 2000) nomirror
set ylabel "p99 latency, ms" textcolor rgb "#2050b0"
set logscale y2
set y2range [0.05:20000]
set y2tics (0.1, 1, 10, 100)
set y2label "missed requests, %" textcolor rgb "#b03030"
set arrow from graph 0, first 300 to graph 1, first 300 nohead dashtype 2 lc rgb "#2050b0"
unset key

at(kind) = strcol(1) eq name && strcol(2) eq kind ? column(3) : NaN
# These phases are short, so their labels would cover the next ones.
height(phase) = phase eq "return" || phase eq "rebuild" ? 2500 : 140000
do for [panel = 1:panels] {
    name = panel == 1 ? "Gramme" : other
    set title name
    plot table using (at("phase")):(200000) with impulses lc rgb "#b0b0b0", \
         table using (at("second")):($5 > 0 ? $5 : NaN) axes x1y2 with points pt 7 ps 0.5 lc rgb "#b03030", \
         table using (at("second")):4 with lines lw 1.5 lc rgb "#2050b0", \
         table using (at("phase")):(height(strcol(4))):4 with labels right rotate by 90 offset 0.8, 0 font ",10"
}
unset multiplot
