# A crowd comes and goes. roboconf test plays this file.
accept rules
deploy all
settle

# 500 sessions need four Tomcats. Both new ones are added at once.
load /front/haproxy sessions 500 shared by Tomcat
run 1m
expect /app3/tomcat/guestbook started
expect /app4/tomcat/guestbook started
expect /app5 gone

# A lost copy is replaced.
destroy /app3
run 5m
expect /app3/tomcat/guestbook started
expect imports /front/haproxy GuestBook 4

# A short lull removes nothing. After a long one, the two machines of the files are left.
load /front/haproxy sessions 20 shared by Tomcat
run 3m
expect imports /front/haproxy GuestBook 4
run 10m
expect imports /front/haproxy GuestBook 2
expect /app1/tomcat/guestbook started
expect /app2/tomcat/guestbook started
