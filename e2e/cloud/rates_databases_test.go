//go:build matrix && torture

package cloud

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/test/mototest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// changeTime is how long an update or a delete keeps its object busy.
const changeTime = time.Minute

// databases stands in for as much of AWS as testdata/rates/databases.tf needs. Unlike moto, it keeps the passwords
// that it is sent, takes time for a change, and refuses a second change meanwhile.
type databases struct {
	liveLog
	db, cache busyObject
	tableGoes time.Time // zero until its delete
	parameter string
}

// busyObject has one setting that the cloud returns, and a password that it never returns.
type busyObject struct {
	setting, oldSetting string
	password            string
	busyUntil           time.Time
}

func (o *busyObject) isBusy() bool { return time.Now().Before(o.busyUntil) }

// shown returns the status, and the setting that a read shows.
func (o *busyObject) shown() (status, setting string) {
	if o.isBusy() {
		return "modifying", o.oldSetting
	}
	return "available", o.setting
}

// modify reports whether the change was accepted. A password alone is set at once.
func (o *busyObject) modify(setting, password string) bool {
	if o.isBusy() {
		return false
	}
	o.password = cmp.Or(password, o.password)
	if setting != "" {
		o.oldSetting = o.setting
		o.setting = setting
		o.busyUntil = time.Now().Add(changeTime)
	}
	return true
}

func startDatabases(t *testing.T, s *site) liveWorld {
	d := &databases{}
	server := httptest.NewServer(d)
	t.Cleanup(server.Close)
	s.Mirror = tools.AWS(t)
	s.Env = append(s.Env, onlyLoopback(t)...)
	s.Env = append(s.Env, "AWS_ENDPOINT_URL="+server.URL, "AWS_REGION="+mototest.Region,
		"AWS_ACCESS_KEY_ID=made-up", "AWS_SECRET_ACCESS_KEY=made-up", "AWS_EC2_METADATA_DISABLED=true")
	return d
}

func (d *databases) values(*testing.T) map[string]string {
	d.mu.Lock()
	defer d.mu.Unlock()
	describe := func(o *busyObject) string {
		status, setting := o.shown()
		return fmt.Sprintf("%s, %s, the stored password %s", setting, status, login(o.password == d.parameter))
	}
	return map[string]string{
		"aws_db_instance.shop":                   describe(&d.db),
		"aws_elasticache_replication_group.shop": describe(&d.cache),
		"aws_dynamodb_table.old":                 d.tableStatus(),
	}
}

func (d *databases) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	_, action, isJSON := strings.Cut(r.Header.Get("X-Amz-Target"), ".")
	form, _ := url.ParseQuery(string(body))
	action = cmp.Or(action, form.Get("Action"))
	if !(mototest.Call{Action: action}).Reads() && d.countWrite() {
		defer time.Sleep(writeTime) // the answer is sent once the handler returns
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if isJSON {
		answer, refusal := d.answerJSON(action, body)
		if refusal != "" {
			w.WriteHeader(http.StatusBadRequest)
			answer = fmt.Sprintf(`{"__type": %q, "message": %q}`, refusal, action+" is refused")
		}
		fmt.Fprint(w, answer)
		return
	}
	answer, refusal := d.answerForm(action, form)
	if refusal != "" {
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprintf(w, "<ErrorResponse><Error><Code>%s</Code><Message>%s is refused</Message></Error></ErrorResponse>", refusal, action)
		return
	}
	fmt.Fprintf(w, "<%[1]sResponse><%[1]sResult>%s</%[1]sResult></%[1]sResponse>", action, answer)
}

// answerForm serves RDS and ElastiCache. refusal is the code of an error.
func (d *databases) answerForm(action string, form url.Values) (answer, refusal string) {
	switch action {
	case "CreateDBInstance":
		d.db = busyObject{setting: form.Get("DBInstanceClass"), password: form.Get("MasterUserPassword")}
		return d.dbInstance(), ""
	case "ModifyDBInstance":
		if !d.db.modify(form.Get("DBInstanceClass"), form.Get("MasterUserPassword")) {
			return "", "InvalidDBInstanceState"
		}
		return d.dbInstance(), ""
	case "DescribeDBInstances":
		return "<DBInstances>" + d.dbInstance() + "</DBInstances>", ""
	case "CreateReplicationGroup":
		d.cache = busyObject{setting: form.Get("ReplicationGroupDescription"), password: form.Get("AuthToken")}
		return d.replicationGroup(), ""
	case "ModifyReplicationGroup":
		if !d.cache.modify(form.Get("ReplicationGroupDescription"), form.Get("AuthToken")) {
			return "", "InvalidReplicationGroupState"
		}
		return d.replicationGroup(), ""
	case "DescribeReplicationGroups":
		return "<ReplicationGroups>" + d.replicationGroup() + "</ReplicationGroups>", ""
	case "DescribeCacheClusters":
		return `<CacheClusters><CacheCluster><CacheClusterId>shop-001</CacheClusterId><CacheClusterStatus>available</CacheClusterStatus>
			<Engine>redis</Engine><EngineVersion>7.1.0</EngineVersion><CacheNodeType>cache.t3.small</CacheNodeType>
			<TransitEncryptionEnabled>true</TransitEncryptionEnabled><AuthTokenEnabled>true</AuthTokenEnabled></CacheCluster></CacheClusters>`, ""
	case "ListTagsForResource":
		return "<TagList/>", ""
	}
	return "", "InvalidAction"
}

func (d *databases) dbInstance() string {
	status, class := d.db.shown()
	return fmt.Sprintf(`<DBInstance><DBInstanceIdentifier>shop</DBInstanceIdentifier><DbiResourceId>db-SHOP</DbiResourceId>
		<DBInstanceArn>arn:aws:rds:us-east-1:123456789012:db:shop</DBInstanceArn><DBInstanceStatus>%s</DBInstanceStatus><DBInstanceClass>%s</DBInstanceClass>
		<Engine>postgres</Engine><EngineVersion>17.1</EngineVersion><AllocatedStorage>20</AllocatedStorage><MasterUsername>shop</MasterUsername>
		<AutoMinorVersionUpgrade>true</AutoMinorVersionUpgrade></DBInstance>`, status, class)
}

func (d *databases) replicationGroup() string {
	status, description := d.cache.shown()
	return fmt.Sprintf(`<ReplicationGroup><ReplicationGroupId>shop</ReplicationGroupId><ARN>arn:aws:elasticache:us-east-1:123456789012:replicationgroup:shop</ARN>
		<Status>%s</Status><Description>%s</Description><Engine>redis</Engine><AutomaticFailover>disabled</AutomaticFailover><MultiAZ>disabled</MultiAZ>
		<MemberClusters><ClusterId>shop-001</ClusterId></MemberClusters><NodeGroups><NodeGroup><NodeGroupId>0001</NodeGroupId><NodeGroupMembers>
		<NodeGroupMember><CacheClusterId>shop-001</CacheClusterId></NodeGroupMember></NodeGroupMembers></NodeGroup></NodeGroups></ReplicationGroup>`, status, description)
}

// answerJSON serves DynamoDB and the parameter store.
func (d *databases) answerJSON(action string, body []byte) (answer, refusal string) {
	switch action {
	case "CreateTable", "DescribeTable", "DeleteTable":
		return d.answerTable(action)
	case "DescribeContinuousBackups", "DescribeTimeToLive", "ListTagsOfResource", "ListTagsForResource":
		return `{"ContinuousBackupsDescription": {}, "TimeToLiveDescription": {"TimeToLiveStatus": "DISABLED"}}`, ""
	case "PutParameter":
		d.putParameter(body)
		return `{"Version": 1}`, ""
	case "GetParameter":
		return fmt.Sprintf(`{"Parameter": {"Name": "password", "Type": "SecureString", "Version": 1, "Value": %q}}`, d.parameter), ""
	case "DescribeParameters":
		return `{"Parameters": [{"Name": "password", "Tier": "Standard", "DataType": "text"}]}`, ""
	}
	return "", "UnknownOperationException"
}

func (d *databases) putParameter(body []byte) {
	var sent struct{ Value string }
	_ = json.Unmarshal(body, &sent) // the provider sends JSON
	d.parameter = sent.Value
	if d.db.isBusy() {
		d.early = append(d.early, "aws_db_instance.shop")
	}
	if d.cache.isBusy() {
		d.early = append(d.early, "aws_elasticache_replication_group.shop")
	}
}

const tableIsGone = "gone"

func (d *databases) tableStatus() string {
	switch {
	case d.tableGoes.IsZero():
		return "ACTIVE"
	case time.Now().Before(d.tableGoes):
		return "DELETING"
	}
	return tableIsGone
}

func (d *databases) answerTable(action string) (answer, refusal string) {
	switch status := d.tableStatus(); {
	case status == tableIsGone:
		return "", "ResourceNotFoundException"
	case action == "DeleteTable" && status == "DELETING":
		return "", "ResourceInUseException"
	case action == "DeleteTable":
		d.tableGoes = time.Now().Add(changeTime)
	}
	member := "TableDescription"
	if action == "DescribeTable" {
		member = "Table"
	}
	return fmt.Sprintf(`{%q: {"TableName": "old", "TableArn": "arn:aws:dynamodb:us-east-1:123456789012:table/old", "TableStatus": %q,
		"BillingModeSummary": {"BillingMode": "PAY_PER_REQUEST"}, "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
		"WarmThroughput": {"Status": "ACTIVE", "ReadUnitsPerSecond": 12000, "WriteUnitsPerSecond": 4000},
		"AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}}`, member, d.tableStatus()), ""
}
